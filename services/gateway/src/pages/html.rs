//! Text in the pages that the gateway writes itself.

pub use hexcab_types::html::escape as escaped;
