/** Opens a WebSocket of the gateway as the person who is signed in, and tells its heartbeat from its messages. */
import { printable } from '../locale/printable';
import { inCell } from './cell';
import { token } from './session';

export function openSocket(path: string): WebSocket {
  const url = new URL(inCell(path), location.href);
  url.protocol = url.protocol.replace('http', 'ws');
  const protocols = ['hexcab.heartbeat'];
  return new WebSocket(url, token.value ? [...protocols, `bearer.${token.value}`] : protocols);
}

/** The message of an event; none for a heartbeat. */
export function messageOf<Incoming>(event: MessageEvent<string>): Incoming | undefined {
  const message = JSON.parse(printable(event.data)) as Incoming & { type?: string };
  return message.type === 'heartbeat' ? undefined : message;
}
