-- The location service keeps the tracks. Nothing prunes or erases these positions, so they must not stay.
-- The table can be dropped once no supported rollback needs it: the previous release deletes from it in each erasure.
TRUNCATE track_positions;
