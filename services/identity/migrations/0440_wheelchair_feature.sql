-- `features` says whether a wheelchair fits. `wheelchair_access` stays for replicas of the previous release: they write both columns,
-- and give a vehicle the feature if either has it.
UPDATE vehicles SET features = array_append(features, 'wheelchair') WHERE wheelchair_access AND 'wheelchair' <> ALL (features);
ALTER TABLE vehicles ALTER COLUMN wheelchair_access SET DEFAULT false;
