/** The positions of a trip that the gateway may not have. They are stored, because the price can depend on them. */
import { signal, type Signal } from '@preact/signals';
import { ApiError, post, type Posted } from '../../../shared/src/gateway/api';
import { UnsentList } from './unsent-list';

export type Ping = Posted<'/v1/driver/pings'>['pings'][number];

/** A dead WebSocket takes messages until its heartbeat fails, so the last ones that it took are kept, too. */
const UNCERTAIN = 20;
/** More than three hours. Then every second position is dropped. */
const STORED_MAX = 3_000;
const BATCH_MAX = 500;

export class StoredPositions {
  private readonly list: UnsentList<Ping> = new UnsentList('positions');
  private pings: Ping[] = this.list.read();
  /** Whether some positions have certainly not been sent. */
  readonly hasGap: Signal<boolean> = signal(this.pings.length > 0);

  constructor(
    private readonly city: string,
    private readonly current: () => Ping | undefined,
  ) {}

  add(ping: Ping, isSent: boolean): void {
    if (!isSent) this.hasGap.value = true;
    const kept = this.pings.length < STORED_MAX ? this.pings : this.pings.filter((_, index) => index % 2 === 0);
    this.store([...(this.hasGap.peek() ? kept : kept.slice(-UNCERTAIN)), ping]);
  }

  /** Sends all of them, the oldest first. Fails if that is worth another attempt. */
  async send(): Promise<void> {
    const batch = this.pings.slice(0, BATCH_MAX);
    const isLast = batch.length === this.pings.length;
    if (batch.length === 0) return;
    // The present position shows that the others are old, and not from a slow clock.
    const current = this.current();
    await post('/v1/driver/pings', { city: this.city, pings: current ? [...batch, current] : batch }).catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 400) return;
      this.hasGap.value = true;
      throw error;
    });
    this.store(this.pings.filter((ping) => !batch.includes(ping)));
    if (isLast) this.hasGap.value = false;
    else await this.send();
  }

  private store(pings: Ping[]): void {
    this.pings = pings;
    this.list.write(pings);
  }
}
