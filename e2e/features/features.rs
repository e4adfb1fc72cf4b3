//! Cargo chooses the features of dependencies from the selected packages, so `cargo test -p NAME`
//! compiles many of them again. This package depends on everything that the workspace's tests use.
//! `./dev test NAME` selects it too, which gives the features of a whole build and compiles none of
//! it. A tidy test checks that its list is complete.

fn main() {}
