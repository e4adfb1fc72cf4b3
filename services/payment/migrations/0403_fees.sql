-- The books show fees for cancellations and no-shows apart from rides. Few trips have one.
CREATE INDEX intents_with_fee ON intents (id) WHERE ended_as <> 'DRIVEN' AND charge_minor > 0;
