//! The routes whose requests wait for an event. They have limits of their own, so that open
//! consoles leave room for other requests. Their handlers use [`hexcab_chassis::load::waiting`].

const PATHS: [&str; 1] = ["/v1/operator/alerts"];

pub fn is_long_poll(path: &str) -> bool {
    PATHS.contains(&path)
}
