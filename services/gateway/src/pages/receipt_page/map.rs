//! Draws a route as SVG: on the city's map, or without one on a grid that shows the distances.

use std::fmt::Write as _;

use hexcab_basemap::{
    TileId,
    geometry::{Rectangle, Xy, project, unproject},
};
use hexcab_proto::{common::v1::LatLng, payment::v1::ReceiptRoute};

use super::{Addresses, Locale};

/// The size of the drawing in its own units. Text and lines keep their size when it is scaled.
const WIDTH: f64 = 640.0;
const HEIGHT: f64 = 260.0;
/// Free space around the route.
const MARGIN: f64 = 36.0;
/// The widths of the grid's squares in thousandths of a kilometre or mile. The narrowest one is
/// used that is at least [`SQUARE_MIN`] wide.
const SQUARES: [u32; 12] = [
    50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000, 200_000,
];
const SQUARE_MIN: f64 = 40.0;
const EQUATOR_M: f64 = 40_030_000.0;
/// The map shows at least this much of the city, so that a short ride does not fill it.
const EXTENT_MIN_M: f64 = 700.0;
/// At about this width of a tile, its names are as large as the page's small texts.
const TILE_WIDTH: f64 = 440.0;
/// The maps of cities have no tiles of a higher zoom.
const ZOOM_MAX: f64 = 14.0;

/// Converts points to places in the drawing, in the projection of the map's tiles.
struct Projection {
    /// The projected point in the middle of the drawing.
    middle: Xy,
    /// The width of the world in units of the drawing.
    scale: f64,
    /// The length of the parallel through the middle, metres.
    parallel_m: f64,
}

fn projected(at: &LatLng) -> Xy {
    project(f64::from(at.lat_e7) / 1e7, f64::from(at.lon_e7) / 1e7)
}

impl Projection {
    /// Shows all points in the middle of the drawing. `None` without points.
    fn new(points: &[LatLng]) -> Option<Self> {
        if points.is_empty() {
            return None;
        }
        let Rectangle { min, max } = Rectangle::around(points.iter().map(projected));
        let middle = [f64::midpoint(min[0], max[0]), f64::midpoint(min[1], max[1])];
        let [lat, _] = unproject(middle);
        let parallel_m = EQUATOR_M * lat.to_radians().cos();
        let fits =
            |size: f64, extent: f64| (size - 2.0 * MARGIN) / extent.max(EXTENT_MIN_M / parallel_m);
        Some(Self {
            middle,
            scale: fits(WIDTH, max[0] - min[0]).min(fits(HEIGHT, max[1] - min[1])),
            parallel_m,
        })
    }

    fn place(&self, [x, y]: Xy) -> Xy {
        [
            (x - self.middle[0]) * self.scale + WIDTH / 2.0,
            (y - self.middle[1]) * self.scale + HEIGHT / 2.0,
        ]
    }

    fn tiles(&self) -> Vec<TileId> {
        let zoom = (self.scale / TILE_WIDTH).log2().round();
        let corner = |side: f64| {
            [
                self.middle[0] + side * WIDTH / self.scale,
                self.middle[1] + side * HEIGHT / self.scale,
            ]
        };
        let shown = Rectangle::around([corner(-0.5), corner(0.5)]);
        TileId::covering(shown, zoom.clamp(0.0, ZOOM_MAX) as u8).collect()
    }

    fn image(&self, tile: TileId) -> String {
        let Rectangle { min, max } = tile.bounds();
        let [left, top] = self.place(min);
        // Tiles overlap a little. Otherwise browsers show a thin line between them.
        let side = (max[0] - min[0]) * self.scale + 0.6;
        let TileId { zoom, x, y } = tile;
        format!(
            "<image href=\"../map/{zoom}/{x}/{y}.svg\" x=\"{left:.1}\" y=\"{top:.1}\" width=\"{side:.1}\" height=\"{side:.1}\"/>"
        )
    }
}

fn shown_line<'a>(route: &'a ReceiptRoute, fastest_way: &'a [LatLng]) -> &'a [LatLng] {
    if route.line.len() > 1 {
        &route.line
    } else {
        fastest_way
    }
}

/// The tiles that lie below the drawing of a route.
pub fn tiles(route: &ReceiptRoute, fastest_way: &[LatLng]) -> Vec<TileId> {
    Projection::new(shown_line(route, fastest_way)).map_or_else(Vec::new, |shown| shown.tiles())
}

/// Draws the driven way, or if it is unknown the fastest one as a dashed line. Returns `None`
/// without both.
pub fn draw(route: &ReceiptRoute, addresses: &Addresses, locale: &Locale) -> Option<String> {
    let texts = &locale.texts;
    let line = shown_line(route, &addresses.fastest_way);
    let projection = Projection::new(line)?;
    let points: String = line
        .iter()
        .map(|at| {
            let [x, y] = projection.place(projected(at));
            format!("{x:.1},{y:.1} ")
        })
        .collect();
    // The ride can end elsewhere than it was booked.
    let [from_x, from_y] = projection.place(projected(line.first()?));
    let [to_x, to_y] = projection.place(projected(line.last()?));
    let (label, class) = if route.line.len() > 1 {
        (&texts.route, "way")
    } else {
        (&texts.route_unknown, "way unknown")
    };
    let (ground, caption) = if addresses.tiles.is_empty() {
        let (grid, square) = grid(projection.scale / projection.parallel_m, locale);
        (grid, format!("{label}. {}: {square}", texts.grid))
    } else {
        let images: String = addresses
            .tiles
            .iter()
            .map(|tile| projection.image(*tile))
            .collect();
        (format!("<g class=\"tiles\">{images}</g>"), label.clone())
    };
    Some(format!(
        "<figure><svg viewBox=\"0 0 {WIDTH} {HEIGHT}\" role=\"img\" aria-label=\"{label}\">{ground}\
         <polyline class=\"{class}\" points=\"{}\"/><circle class=\"end\" cx=\"{from_x:.1}\" cy=\"{from_y:.1}\" r=\"8\"/>\
         <rect class=\"end\" x=\"{:.1}\" y=\"{:.1}\" width=\"15\" height=\"15\" rx=\"2\"/></svg>\
         <figcaption>{caption}</figcaption></figure>",
        points.trim_end(),
        to_x - 7.5,
        to_y - 7.5,
    ))
}

/// Lines between squares, and the width of a square. `scale` is the units of the drawing in a metre.
fn grid(scale: f64, locale: &Locale) -> (String, String) {
    let has_miles = locale.conventions.has_miles;
    let scale = if has_miles { scale * 1.609_344 } else { scale };
    let is_wide = |size: &u32| f64::from(*size) * scale >= SQUARE_MIN;
    let square = SQUARES
        .into_iter()
        .find(is_wide)
        .unwrap_or(SQUARES[SQUARES.len() - 1]);
    let width = (f64::from(square) * scale).max(SQUARE_MIN);
    let mut path = String::new();
    for (size, draw) in [(WIDTH, 'V'), (HEIGHT, 'H')] {
        // From the middle, so that the grid is symmetric.
        let mut at = (size / 2.0) % width;
        while at < size {
            let _ = match draw {
                'V' => write!(path, "M{at:.1} 0V{HEIGHT}"),
                _ => write!(path, "M0 {at:.1}H{WIDTH}"),
            };
            at += width;
        }
    }
    let shown = match square {
        _ if has_miles => format!("{} mi", locale.hundredths(square.cast_signed() / 10)),
        ..1_000 => format!("{square} m"),
        _ => format!("{} km", square / 1_000),
    };
    (format!("<path class=\"grid\" d=\"{path}\"/>"), shown)
}
