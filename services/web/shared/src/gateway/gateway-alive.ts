/** Ends requests that hang. Browsers can need minutes to notice that a connection is lost. */

/** The gateway answers within ten seconds, unless it was given more time. So after this time, a page asks whether it is still there. */
const ASK_AFTER_MS = 10_000;
const HEALTH_MS = 8_000;
/** The longest time for a request to a gateway that is there. In tests it may take a minute. */
const PATIENCE_MS = 90_000;

let asking: Promise<boolean> | undefined;

/** Requests that hang at the same time share one question. */
function isAlive(): Promise<boolean> {
  const late = new AbortController();
  const ask = async () => {
    const timer = setTimeout(() => late.abort(), HEALTH_MS);
    // A proxy need not pass this path on. Any answer shows that the network works.
    const isAnswered = await fetch('/healthz', { cache: 'no-store', signal: late.signal }).then(
      () => true,
      () => false,
    );
    clearTimeout(timer);
    asking = undefined;
    return isAnswered;
  };
  return (asking ??= ask());
}

/** Calls `giveUp` if the gateway is gone or takes too long, unless the returned function is called before. */
export function watchRequest(giveUp: () => void): () => void {
  let isOver = false;
  const asks = setInterval(() => void isAlive().then((alive) => !alive && !isOver && giveUp()), ASK_AFTER_MS);
  const limit = setTimeout(giveUp, PATIENCE_MS);
  return () => {
    isOver = true;
    clearInterval(asks);
    clearTimeout(limit);
  };
}
