//! Ports and files on this machine.

pub(crate) mod kept_ports;
pub(crate) mod logs;
pub mod ports;
pub(crate) mod private_file;
