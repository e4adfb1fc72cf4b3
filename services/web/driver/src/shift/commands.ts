/**
 * Commands that a driver sends over the WebSocket. A command without a result is sent again, after a while and after each new
 * connection, with the same id, so that the gateway carries it out once.
 */
import { ApiError, type Schemas } from '../../../shared/src/gateway/api';

type Result = Schemas['ResultView'];

interface Pending {
  command: object;
  finish: (result: Result) => void;
}

/** Time without a result after which a command is sent again. The gateway has a result or an error after ten seconds. */
const PATIENCE_MS = 12_000;
/** How many times a command is sent over a connection that stays. Then it counts as failed, and the driver can try again. */
const SENDS_MAX = 3;
/** Without a connection, a command waits for the next one, up to so many times as long. */
const WAITS_MAX = 25;

export class Commands {
  private readonly pending = new Map<string, Pending>();

  constructor(
    private readonly send: (command: object) => void,
    private readonly isConnected: () => boolean,
  ) {}

  /** Sends a command, and waits for its result. */
  run(type: string, fields: object): Promise<Result> {
    const id = crypto.randomUUID();
    const command = { type, request_id: id, ...fields };
    return new Promise((resolve, reject) => {
      let timer = 0;
      let sends = 1;
      const wait = (wasConnected: boolean, waits: number) => {
        timer = window.setTimeout(() => {
          const isConnected = this.isConnected();
          // A connection that is new may still bring the result. On an old one, the result was lost.
          const isLost = isConnected && wasConnected;
          if (isLost && sends < SENDS_MAX) {
            sends++;
            this.send(command);
            return wait(true, waits + 1);
          }
          if (!isLost && waits < WAITS_MAX) return wait(isConnected, waits + 1);
          this.pending.delete(id);
          reject(new ApiError(0, 'OFFLINE', 'There is no connection. Try again.'));
        }, PATIENCE_MS);
      };
      wait(this.isConnected(), 1);
      const finish = (result: Result) => {
        clearTimeout(timer);
        this.pending.delete(id);
        if (result.ok) resolve(result);
        else reject(new ApiError(409, result.reason ?? 'UNKNOWN', result.detail ?? ''));
      };
      this.pending.set(id, { command, finish });
      this.send(command);
    });
  }

  handle(result: Result): void {
    this.pending.get(result.request_id)?.finish(result);
  }

  /** Sends everything again that has no result. */
  repeat(): void {
    for (const { command } of this.pending.values()) this.send(command);
  }
}
