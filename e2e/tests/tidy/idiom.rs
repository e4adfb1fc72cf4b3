//! Shapes of code that clippy does not know, and that readers of other Rust code stumble over.

use crate::{assert_no_violations, files, name};

/// Whether a line has a shape. It also gets the next line.
type Shape = fn(&str, &str) -> bool;

fn places_with(is_shape: Shape) -> Vec<String> {
    let mut places = Vec::new();
    for (path, text) in files(&["libs", "services", "e2e"], "rs") {
        let lines: Vec<&str> = text.lines().map(str::trim).chain([""]).collect();
        for (index, pair) in lines.windows(2).enumerate() {
            if is_shape(pair[0], pair[1]) {
                places.push(format!("{}:{}: {}", name(&path), index + 1, pair[0]));
            }
        }
    }
    places
}

/// Each shape has the number of places where it may still occur. The numbers may only fall.
#[test]
fn unusual_shapes_do_not_become_more() {
    let shapes: [(&str, Shape, usize); 4] = [
        ("a tuple instead of two `let`s", is_tuple_binding, 0),
        ("a binding that the next line shadows", is_cut_chain, 0),
        (
            "an iterator that the next line uses up",
            is_named_iterator,
            0,
        ),
        ("a function called `of`", is_called_of, 0),
    ];
    for (shape, is_shape, allowed) in shapes {
        let places = places_with(is_shape);
        assert!(
            places.len() <= allowed,
            "{shape} is allowed {allowed} times; write the new one in the usual way:\n{}",
            places.join("\n")
        );
    }
}

fn is_tuple_binding(line: &str, _next: &str) -> bool {
    // Without a comma, the parentheses only group an expression.
    line.starts_with("let (")
        && line
            .split_once(") = (")
            .is_some_and(|(_, value)| value.contains(',') && value.ends_with(");"))
}

fn is_cut_chain(line: &str, next: &str) -> bool {
    bound_name(line).is_some_and(|name| next.starts_with(&format!("let {name} = {name}.")))
}

fn is_named_iterator(line: &str, next: &str) -> bool {
    line.ends_with(".iter();")
        && next.starts_with("let ")
        && bound_name(line)
            .is_some_and(|name| next.contains(&format!(" = {name}.")) && !next.contains(".next()"))
}

fn is_called_of(line: &str, _next: &str) -> bool {
    line.split_once("fn of")
        .is_some_and(|(_, rest)| rest.starts_with(['(', '<']))
}

fn bound_name(line: &str) -> Option<&str> {
    let (pattern, _) = line.strip_prefix("let ")?.split_once(" = ")?;
    Some(pattern.trim_start_matches("mut "))
}

#[test]
fn a_statement_with_more_than_eight_parameters_names_them() {
    // A statement with more than nine also has the ninth.
    assert_no_violations(places_with(|line, _| {
        line.split('$').skip(1).any(|rest| {
            let mut digits = rest.chars().take_while(|c| c.is_ascii_digit() || *c == '.');
            digits.next() == Some('9') && digits.next().is_none()
        })
    }));
}
