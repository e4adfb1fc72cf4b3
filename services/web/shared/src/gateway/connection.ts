/**
 * The WebSocket that keeps a page up to date. It reports the age of the page's data (`freshness`), and connects again when it is closed
 * or silent: after a while, and at once when the network is back or the person looks at the page.
 *
 * Times are those of `Date.now()`, because `performance.now()` can stand still while a phone sleeps.
 */
import { signal } from '@preact/signals';
import { canConnectAgain, get } from './api';
import { reportBack, SILENCE_MS, staleSince } from './freshness';
import { messageOf, openSocket } from './socket';

const RETRY_S = [1, 8] as const;
const CHECK_MS = 500;
/** A gateway that is replaced closes its sockets. Nobody needs to know that if the next one answers within this time. */
const CLOSED_MS = 3_000;

/** It is `connecting` only until the first attempt has ended, and `open` only when the gateway has sent something. */
export type ConnectionState = 'connecting' | 'open' | 'lost';

let connectAgain: (() => void) | undefined;

/** Lets the page's connection try at once. */
export function connectNow(): void {
  connectAgain?.();
}

export class Connection<Incoming> {
  readonly state = signal<ConnectionState>('connecting');
  private socket: WebSocket | undefined;
  private retries = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private heardAt = 0;
  private triedAt = 0;
  private lostAt = 0;
  private wasSilent = false;

  /** `opened` is called after each connect, before the first message. */
  constructor(
    private readonly path: string,
    private readonly receive: (message: Incoming) => void,
    private readonly opened: () => void = () => undefined,
  ) {}

  /** Stays connected until the returned function is called. */
  start(): () => void {
    const connect = () => this.connect();
    const offline = () => {
      this.lose();
      this.check();
    };
    const visible = () => {
      if (document.hidden) return;
      this.check();
      if (this.state.peek() === 'lost' || this.wasSilent) this.connect();
    };
    addEventListener('online', connect);
    addEventListener('offline', offline);
    document.addEventListener('visibilitychange', visible);
    const checking = setInterval(() => this.check(), CHECK_MS);
    connectAgain = connect;
    this.heardAt = Date.now();
    this.state.value = 'connecting';
    this.connect();
    return () => {
      removeEventListener('online', connect);
      removeEventListener('offline', offline);
      document.removeEventListener('visibilitychange', visible);
      clearInterval(checking);
      connectAgain = undefined;
      this.lose();
      staleSince.value = undefined;
    };
  }

  /** Sends a message, unless the connection is lost. */
  send(message: object): boolean {
    if (this.state.peek() !== 'open' || this.socket?.readyState !== WebSocket.OPEN) return false;
    this.socket.send(JSON.stringify(message));
    return true;
  }

  private check(): void {
    const now = Date.now();
    const isLost = this.state.peek() === 'lost' && (!navigator.onLine || now - this.lostAt >= CLOSED_MS);
    if (isLost || now - this.heardAt >= SILENCE_MS) staleSince.value = this.heardAt;
    // This also ends a handshake that hangs. A busy page can have messages that it has not read yet, so they get until the next check.
    const isSilent = !!this.socket && now - Math.max(this.heardAt, this.triedAt) >= SILENCE_MS;
    if (isSilent && this.wasSilent) this.connect();
    else this.wasSilent = isSilent;
  }

  private lose(): void {
    clearTimeout(this.timer);
    const socket = this.socket;
    this.socket = undefined;
    socket?.close();
    if (this.state.peek() !== 'lost') this.lostAt = Date.now();
    this.state.value = 'lost';
  }

  private connect(): void {
    if (this.socket || !navigator.onLine) this.lose();
    clearTimeout(this.timer);
    this.wasSilent = false;
    // The event `online` calls this again.
    if (!navigator.onLine) return;
    const socket = openSocket(this.path);
    this.socket = socket;
    this.triedAt = Date.now();
    socket.addEventListener('message', (event: MessageEvent<string>) => {
      if (this.socket !== socket) return;
      this.heard();
      const message = messageOf<Incoming>(event);
      if (message) this.receive(message);
    });
    socket.addEventListener('close', (event) => {
      if (this.socket === socket) this.closed(event.reason);
    });
  }

  private heard(): void {
    this.heardAt = Date.now();
    this.wasSilent = false;
    staleSince.value = undefined;
    const before = this.state.peek();
    if (before === 'open') return;
    this.retries = 0;
    this.state.value = 'open';
    this.opened();
    if (before === 'lost') reportBack();
  }

  private closed(reason: string): void {
    const wasOpen = this.state.peek() === 'open';
    this.lose();
    if (reason === 'TOKEN_EXPIRED' && !canConnectAgain()) return;
    // The page is open in too many tabs. This one connects again when somebody looks at it.
    if (reason === 'REPLACED') return;
    // Browsers do not say why a WebSocket was refused. If the session has ended, this request finds out.
    if (!wasOpen && navigator.onLine) get('/v1/sessions/current').catch(() => undefined);
    const wait = Math.min(RETRY_S[0] * 2 ** this.retries++, RETRY_S[1]);
    // Not all pages connect again at the same moment.
    this.timer = setTimeout(() => this.connect(), wait * 1000 * (0.5 + Math.random()));
  }
}
