//! Reads a matrix from a CSV file. Each row belongs to a cell, and each column to an hour or a
//! cell. An empty field means that there is no value.

use hexcab_table::{Column, ReadError, Rows};
use hexcab_types::Cell;

/// A row: its cell, and the value of each column.
pub(super) type MatrixRow = (Cell, Vec<Option<f64>>);

/// Reads the rows. The header must have these `columns` in this order. Every number must be finite
/// and not negative.
pub(super) fn read(mut rows: Rows, columns: &[String]) -> Result<Vec<MatrixRow>, ReadError> {
    let cell = rows.column("cell")?;
    let named: Vec<Column> = rows
        .columns()
        .into_iter()
        .filter(|column| column.name() != cell.name())
        .collect();
    if !named
        .iter()
        .map(Column::name)
        .eq(columns.iter().map(String::as_str))
    {
        let first = columns.first().map_or("", String::as_str);
        let last = columns.last().map_or("", String::as_str);
        return Err(rows.file_error(format!(
            "the columns after \"cell\" must be {first} to {last}, {} in all",
            columns.len()
        )));
    }
    let mut matrix: Vec<MatrixRow> = Vec::new();
    while let Some(row) = rows.next_row()? {
        let of: Cell = row.get(&cell, "an H3 cell")?;
        if matrix.iter().any(|(before, _)| *before == of) {
            return Err(row.field_error(&cell, "a cell that no earlier line has"));
        }
        let mut figures = Vec::with_capacity(named.len());
        for column in &named {
            let figure = row.get_or_empty::<f64>(column, "a number that is 0 or more")?;
            if figure.is_some_and(|figure| !(figure.is_finite() && figure >= 0.0)) {
                return Err(row.field_error(column, "a number that is 0 or more"));
            }
            figures.push(figure);
        }
        matrix.push((of, figures));
    }
    Ok(matrix)
}
