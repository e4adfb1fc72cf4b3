-- For GetRecentDecisions, which every gateway calls four times a minute.
CREATE INDEX trip_objections_by_decision ON trip_objections (decided_at);
