/** Tells the parts of an app that a message about a trip has arrived, so that they read the trip's conversation again. */
const listeners = new Set<(trip: string) => void>();

/** The app calls this for each message of the person's log. */
export function noteMessage({ trip }: { trip?: string | null }): void {
  if (trip) for (const listener of listeners) listener(trip);
}

/** Calls `changed` for each message about the trip, until the returned function is called. */
export function onTripNews(trip: string, changed: () => void): () => void {
  const listener = (about: string) => {
    if (about === trip) changed();
  };
  listeners.add(listener);
  return () => void listeners.delete(listener);
}
