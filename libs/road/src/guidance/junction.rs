//! A junction on a route, as the driver sees it on arrival.

pub(crate) struct Junction<'a> {
    pub line_index: usize,
    /// The road on which the car leaves.
    pub onto: Road<'a>,
    pub others: Vec<Road<'a>>,
}

pub(crate) struct Road<'a> {
    pub name: &'a str,
    /// The change of direction into this road, from -180 (left) to 180 (right).
    pub angle_deg: f64,
    pub can_enter: bool,
}
