-- For each of :tables: its name, its rows per ride, the bytes of a row, and the bytes per ride of the table and of its indexes.
-- The last column is their floor: the rows without free or dead space, and only the unique indexes, which guard the data.
SELECT format('SELECT %L, round(count(*) / %s.0, 1), coalesce(%s / nullif(count(*), 0), 0), %3$s / %2$s, %4$s / %2$s,
                      (coalesce(sum(pg_column_size(t.*)), 0) + %6$s) / %2$s FROM %5$s t',
              relname, :rides, table_bytes, index_bytes, kept, key_bytes)
FROM unnest(:'tables'::regclass[]) WITH ORDINALITY AS listed (kept, place)
JOIN pg_class ON oid = kept
CROSS JOIN LATERAL (
    -- Only what grows with the rides counts: neither the maps of free space, nor the indexes of empty partitions.
    SELECT coalesce(sum(pg_relation_size(oid) + coalesce(pg_relation_size(nullif(reltoastrelid, 0)), 0)), 0) AS table_bytes,
           coalesce(sum(pg_indexes_size(oid)), 0) AS index_bytes,
           coalesce(sum((SELECT sum(pg_relation_size(indexrelid)) FROM pg_index WHERE indrelid = oid AND indisunique)), 0) AS key_bytes
    FROM pg_class WHERE (oid = kept OR oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = kept)) AND pg_relation_size(oid) > 0
) AS sizes
ORDER BY place
\gexec
