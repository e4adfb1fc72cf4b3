//! The parts of a fleet's server, which `hexcab setup` creates and other commands inspect.
//!
//! [`Layout`] names all paths. [`Account`] is the user that owns the city's folders. [`units`] has
//! the units of systemd, and [`by_hand`] the commands for a machine without it. [`caddy`] configures
//! the proxy for a [`Domain`]. [`town`] fills the folder with the rules and the map. [`postgres`]
//! keeps the package that the data needs, and [`broker`] finds that of Kafka.
//!
//! Invariants: a file is replaced atomically, and is on the disk afterwards. Nothing here deletes
//! data of a city. Text from the user gets into units and Caddy's files only as a [`Domain`] or a
//! [`units::Program`], whose characters have no meaning there.

mod account;
pub mod broker;
pub mod by_hand;
pub mod caddy;
mod domain;
pub mod files;
mod layout;
pub mod postgres;
pub mod programs;
pub mod town;
pub mod units;

pub use account::{Account, is_root};
pub use caddy::Https;
pub use domain::Domain;
pub use layout::{BACKUP_SERVICE, BACKUP_TIMER, Layout, SERVICE, USER};
pub use programs::systemctl;
