//! The commands for the accounts of operators, drivers and riders.

pub mod codes;
pub mod drivers;
pub mod operator;
pub mod token;
