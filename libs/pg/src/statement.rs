//! SQL statements with named parameters.
//!
//! The SQL refers to a value as `$name`. The numbers that Postgres needs and the order of the binds
//! both follow from one list of names, so they cannot differ.
//!
//! - [`named!`](crate::named) is for SQL that is a constant. The compiler checks the names.
//! - A [`Statement`] is for SQL that is put together from parts, whose values are structs of
//!   [`parameters!`](crate::parameters).

use std::marker::PhantomData;

use sqlx::{Postgres, postgres::PgArguments, query::Query};

pub type PgQuery = Query<'static, Postgres, PgArguments>;

/// Builds a query of sqlx from constant SQL and named values. The first argument is `query`,
/// `query_as` or `query_scalar`. A name without `= value` binds the variable of that name.
///
/// ```text
/// let plate = "7ABC123";
/// let query = hexcab_pg::named!(
///     query,
///     "UPDATE vehicles SET seats = $seats WHERE plate = $plate",
///     plate,
///     seats = 4_i16,
/// );
/// ```
///
/// The code does not compile if the SQL has a name without a value, or a value is not used.
#[macro_export]
macro_rules! named {
    ($query:ident, $sql:expr, $($name:ident $(= $value:expr)?),+ $(,)?) => {{
        const NAMED_SQL: &str = $sql;
        const NAMES: &[&str] = &[$(stringify!($name)),+];
        const _: () = $crate::statement::check_names(NAMED_SQL, NAMES);
        static NUMBERED_SQL: ::std::sync::LazyLock<String> =
            ::std::sync::LazyLock::new(|| $crate::statement::number(NAMED_SQL, NAMES));
        ::sqlx::$query(NUMBERED_SQL.as_str())$(.bind($crate::named!(@value $name $($value)?)))+
    }};
    (@value $name:ident) => { $name };
    (@value $name:ident $value:expr) => { $value };
}

/// One value of each row, for a statement that takes its rows as arrays and calls `unnest`.
pub fn column<'a, R, T>(rows: &'a [R], value: impl FnMut(&'a R) -> T) -> Vec<T> {
    rows.iter().map(value).collect()
}

pub trait Parameters {
    /// The names of the values, in the order in which [`Self::bind`] binds them.
    fn names() -> Vec<&'static str>;

    fn bind(self, query: PgQuery) -> PgQuery;
}

/// Declares a struct whose fields are the parameters of a statement.
#[macro_export]
macro_rules! parameters {
    ($(#[$meta:meta])* pub struct $name:ident { $($field:ident: $type:ty,)+ }) => {
        $(#[$meta])*
        pub struct $name {
            $(pub $field: $type,)+
        }

        impl $crate::statement::Parameters for $name {
            fn names() -> Vec<&'static str> {
                vec![$(stringify!($field)),+]
            }

            fn bind(
                self,
                query: $crate::statement::PgQuery,
            ) -> $crate::statement::PgQuery {
                query$(.bind(self.$field))+
            }
        }
    };
}

impl<A: Parameters, B: Parameters> Parameters for (A, B) {
    fn names() -> Vec<&'static str> {
        [A::names(), B::names()].concat()
    }

    fn bind(self, query: PgQuery) -> PgQuery {
        self.1.bind(self.0.bind(query))
    }
}

impl<A: Parameters, B: Parameters, C: Parameters> Parameters for (A, B, C) {
    fn names() -> Vec<&'static str> {
        [A::names(), B::names(), C::names()].concat()
    }

    fn bind(self, query: PgQuery) -> PgQuery {
        self.2.bind(self.1.bind(self.0.bind(query)))
    }
}

pub struct Statement<P> {
    sql: String,
    parameters: PhantomData<fn(P)>,
}

impl<P: Parameters> Statement<P> {
    /// # Panics
    /// If the SQL has a `$name` that is not a parameter.
    pub fn new(sql: &str) -> Self {
        Self {
            sql: number(sql, &P::names()),
            parameters: PhantomData,
        }
    }

    pub fn query(&'static self, parameters: P) -> PgQuery {
        parameters.bind(sqlx::query(self.sql.as_str()))
    }
}

/// Replaces each `$name` by the number of the parameter.
#[doc(hidden)]
pub fn number(sql: &str, names: &[&str]) -> String {
    let mut parts = sql.split('$');
    let mut numbered = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let index = find_name(part.as_bytes(), names)
            .expect("every $name in a statement is one of its parameters");
        numbered.push_str(&format!("${}{}", index + 1, &part[names[index].len()..]));
    }
    numbered
}

/// Panics unless the SQL has exactly these names. [`named!`](crate::named) runs it in the compiler,
/// which has no iterators.
#[doc(hidden)]
pub const fn check_names(sql: &str, names: &[&str]) {
    let mut unused: u128 = (1 << names.len()) - 1;
    let mut rest = sql.as_bytes();
    while let [first, after @ ..] = rest {
        if *first == b'$' {
            let index = find_name(after, names).expect("a $name in the SQL has no value");
            unused &= !(1 << index);
        }
        rest = after;
    }
    // Postgres cannot find out the type of a parameter that the SQL does not use.
    assert!(
        unused == 0,
        "a value is not used in the SQL, or given twice"
    );
}

/// The index of the name that is the first word of the text.
const fn find_name(text: &[u8], names: &[&str]) -> Option<usize> {
    let mut length = 0;
    while length < text.len() && (text[length].is_ascii_alphanumeric() || text[length] == b'_') {
        length += 1;
    }
    let (word, _) = text.split_at(length);
    let mut index = 0;
    while index < names.len() {
        if word.eq_ignore_ascii_case(names[index].as_bytes()) {
            return Some(index);
        }
        index += 1;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_gets_the_number_of_its_parameter_wherever_it_stands() {
        let sql = "SELECT $id_2::uuid, $id WHERE id = $id";
        assert_eq!(
            number(sql, &["id", "id_2"]),
            "SELECT $2::uuid, $1 WHERE id = $1"
        );
    }

    #[test]
    #[should_panic(expected = "has no value")]
    fn a_name_without_a_value_is_refused() {
        check_names("SELECT $id, $plate", &["id"]);
    }

    #[test]
    #[should_panic(expected = "is not used")]
    fn a_value_that_the_sql_does_not_use_is_refused() {
        check_names("SELECT $id", &["id", "plate"]);
    }
}
