//! The rules for what is kept about a trip. None of them changes its state.

pub mod erasure;
pub mod link;
pub mod objection;
pub mod search_text;
