//! Closes the coastline to the rings of the sea. OpenStreetMap has no area for it, only ways with
//! the water to their right.

use hexcab_basemap::geometry::{Rectangle, Xy, area};

/// The rings of the water within `bounds`, and those of its islands.
pub(super) fn rings(coast: &[Vec<Xy>], bounds: Rectangle) -> (Vec<Vec<Xy>>, Vec<Vec<Xy>>) {
    let mut islands = Vec::new();
    let mut water = Vec::new();
    let mut shores = Vec::new();
    for line in coast {
        let is_ring = line.first() == line.last();
        match line.iter().position(|point| !bounds.contains(*point)) {
            None if is_ring && area(line) < 0.0 => islands.push(line.clone()),
            None if is_ring => water.push(line.clone()),
            // A ring must begin outside, or it would be cut at its start, too.
            Some(outside) if is_ring => {
                shores.extend(bounds.clip_line(&[&line[outside..], &line[1..=outside]].concat()));
            }
            Some(_) | None => shores.extend(bounds.clip_line(line)),
        }
    }
    if shores.is_empty() && !islands.is_empty() {
        water.push(bounds.corners().to_vec());
    }
    while let Some(shore) = shores.pop() {
        water.push(close(shore, &mut shores, bounds));
    }
    (water, islands)
}

/// Follows the border clockwise from the end of a shore to the next beginning of one, until it is
/// back at the first. A coast that ends with the extract goes straight on to the nearest border.
fn close(mut ring: Vec<Xy>, shores: &mut Vec<Vec<Xy>>, bounds: Rectangle) -> Vec<Xy> {
    let start = on_border(ring[0], bounds);
    loop {
        let end = on_border(ring[ring.len() - 1], bounds);
        let ahead = |position: f64| (position - end.position).rem_euclid(4.0);
        let next = shores
            .iter()
            .map(|shore| on_border(shore[0], bounds))
            .enumerate()
            .filter(|(_, entry)| ahead(entry.position) < ahead(start.position))
            .min_by(|a, b| ahead(a.1.position).total_cmp(&ahead(b.1.position)));
        let entry = next.map_or(start, |(_, entry)| entry);
        let passed = end.position as usize + 1..=(end.position + ahead(entry.position)) as usize;
        ring.push(end.point);
        ring.extend(passed.map(|corner| bounds.corners()[corner % 4]));
        ring.push(entry.point);
        match next {
            Some((number, _)) => ring.extend(shores.swap_remove(number)),
            None => return ring,
        }
    }
}

#[derive(Clone, Copy)]
struct OnBorder {
    point: Xy,
    /// Clockwise from the north-west. Each side has the length 1.
    position: f64,
}

fn on_border([x, y]: Xy, bounds: Rectangle) -> OnBorder {
    let Rectangle { min, max } = bounds;
    let east = (x - min[0]) / (max[0] - min[0]);
    let south = (y - min[1]) / (max[1] - min[1]);
    let sides = [
        (y - min[1], [x, min[1]], east),
        (max[0] - x, [max[0], y], 1.0 + south),
        (max[1] - y, [x, max[1]], 3.0 - east),
        (x - min[0], [min[0], y], 4.0 - south),
    ];
    let nearest = sides.into_iter().min_by(|a, b| a.0.total_cmp(&b.0));
    let (_, point, position) = nearest.unwrap_or(sides[0]);
    OnBorder { point, position }
}

#[cfg(test)]
mod tests {
    use hexcab_basemap::geometry::ring_contains;

    use super::*;

    const BOUNDS: Rectangle = Rectangle {
        min: [0.0, 0.0],
        max: [10.0, 10.0],
    };

    fn is_sea(coast: &[Vec<Xy>], point: Xy) -> bool {
        let (water, islands) = rings(coast, BOUNDS);
        let is_in = |rings: &[Vec<Xy>]| rings.iter().any(|ring| ring_contains(ring, point));
        is_in(&water) && !is_in(&islands)
    }

    #[test]
    fn the_sea_is_to_the_right_of_the_coast() {
        let eastward = vec![[-5.0, 4.0], [15.0, 4.0]];
        // It ends with the extract.
        let westward = vec![[9.0, 7.0], [1.0, 7.0]];
        let strait = [eastward, westward];
        assert!(is_sea(&strait[..1], [5.0, 9.0]) && !is_sea(&strait[..1], [5.0, 1.0]));
        assert!(is_sea(&strait, [5.0, 5.0]) && !is_sea(&strait, [5.0, 9.0]));
    }

    #[test]
    fn an_island_has_sea_on_all_sides() {
        let island = [vec![
            [4.0, 4.0],
            [4.0, 6.0],
            [6.0, 6.0],
            [6.0, 4.0],
            [4.0, 4.0],
        ]];
        assert!(is_sea(&island, [1.0, 1.0]) && !is_sea(&island, [5.0, 5.0]));
        assert!(!is_sea(&[], [5.0, 5.0]));
    }
}
