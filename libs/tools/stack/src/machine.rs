//! Ports and files on this machine.

pub mod disk;
pub(crate) mod kept_ports;
pub(crate) mod logs;
pub mod ports;
pub mod private_file;
