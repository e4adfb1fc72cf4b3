/** A WebSocket for one task with an end, such as a simulation. It does not connect again, because that would begin the task again. */
import { SILENCE_MS } from '../../../../shared/src/gateway/freshness';
import { messageOf, openSocket as open } from '../../../../shared/src/gateway/socket';

/** Its listeners get no heartbeat. When the gateway is silent, they get an `error` and a `close` at once. */
export function openSocket(path: string): WebSocket {
  const socket = open(path);
  const giveUp = () => {
    if (socket.readyState > WebSocket.OPEN) return;
    socket.close();
    // The browser's own `close` waits for an answer of the gateway.
    for (const type of ['error', 'close']) socket.dispatchEvent(new Event(type));
  };
  let timer = setTimeout(giveUp, SILENCE_MS);
  socket.addEventListener('message', (event: MessageEvent<string>) => {
    clearTimeout(timer);
    timer = setTimeout(giveUp, SILENCE_MS);
    if (!messageOf(event)) event.stopImmediatePropagation();
  });
  return socket;
}
