//! Numbers documents without gaps.

/// The statement that counts the next number of a series in this table. From a restore to the end
/// of its year, `-R` and the time of the restore are added to the prefix, because the numbers that
/// followed the backup are on documents that people have. `last_at` is the greater time, because
/// another process may have a clock that is a little ahead.
macro_rules! next_number {
    ($table:literal) => {
        concat!(
            "WITH restored AS (SELECT max(restore_time) AT TIME ZONE 'UTC' AS at FROM restores)
             INSERT INTO ",
            $table,
            " AS s (prefix, year, last, last_at)
             SELECT $1 || CASE WHEN $2 <= extract(year FROM at + interval '1 day') THEN to_char(at, '\"-R\"MMDDHH24MI') ELSE '' END, $2, 1, $3
             FROM restored
             ON CONFLICT (prefix, year) DO UPDATE SET last = s.last + 1, last_at = greatest(s.last_at, excluded.last_at)
             RETURNING prefix, last, last_at"
        )
    };
}
pub(crate) use next_number;
