/**
 * The steps of a trip that the gateway has not confirmed. They are stored with the time of their tap, and delivered in order, after the
 * positions. A step leaves the outbox only when it has taken effect, or when the driver has seen why it cannot.
 */
import { signal, type Signal } from '@preact/signals';
import { ApiError, post, type Posted, type Schemas } from '../../../shared/src/gateway/api';
import { cityNow, reportedTime } from '../../../shared/src/gateway/cities';
import type { StoredPositions } from './stored-positions';
import { UnsentList } from './unsent-list';

const PATHS = { arrive: '/v1/trips/{id}/arrive', start: '/v1/trips/{id}/start', complete: '/v1/trips/{id}/complete' } as const;

export type StepType = keyof typeof PATHS;
export type StepFields = Partial<Posted<typeof PATHS.arrive> & Posted<typeof PATHS.start> & Posted<typeof PATHS.complete>>;

export interface Step {
  key: string;
  type: StepType;
  trip: string;
  fields: StepFields;
  /** By the city's clock. */
  at: number;
  refusal?: { reason: string; detail: string } | undefined;
}

/** How long a tap waits for its result. After that, the app goes on as if it had succeeded. */
const PATIENCE_MS = 4_000;
const RETRY_MS = 3_000;
/** The trip is already past such a step, for example because the office has started the ride. */
const OVERTAKEN = new Set(['ALREADY_ARRIVED', 'TRIP_STARTED']);

export class Outbox {
  private readonly list: UnsentList<Step> = new UnsentList('steps');
  readonly steps: Signal<readonly Step[]> = signal(this.list.read());
  /** The step whose button still waits. */
  readonly awaited: Signal<{ key: string; finish: (refusal?: ApiError) => void } | undefined> = signal(undefined);
  private isDelivering = false;
  private retry = 0;

  /** `settled` gets the trip after each step, or nothing if the step was refused. */
  constructor(
    private readonly positions: StoredPositions,
    private readonly settled: (trip?: Schemas['TripView']) => void,
  ) {}

  /** Fails if the gateway refuses the step while the driver waits for it. */
  add(type: StepType, trip: string, fields: StepFields): Promise<void> {
    const key = crypto.randomUUID();
    return new Promise((resolve, reject) => {
      const finish = (refusal?: ApiError): void => {
        clearTimeout(timer);
        this.awaited.value = undefined;
        if (refusal) reject(refusal);
        else resolve();
      };
      const timer = window.setTimeout(finish, this.steps.peek().length > 0 ? 0 : PATIENCE_MS);
      this.awaited.value = { key, finish };
      this.store([...this.steps.peek(), { key, type, trip, fields: { ...fields, recorded_at_ms: reportedTime(Date.now()) }, at: cityNow() }]);
      void this.deliver();
    });
  }

  /** Sends a refused step again, with the time of its first tap. The gateway would repeat its refusal for the same key. */
  correct(step: Step, fields: StepFields): void {
    this.replace(step, [{ ...step, key: crypto.randomUUID(), fields: { ...step.fields, ...fields }, refusal: undefined }]);
    void this.deliver();
  }

  discard(steps: readonly Step[]): void {
    this.store(this.steps.peek().filter((step) => !steps.includes(step)));
    void this.deliver();
  }

  async deliver(): Promise<void> {
    if (this.isDelivering) return;
    this.isDelivering = true;
    clearTimeout(this.retry);
    try {
      await this.positions.send().catch((error: ApiError) => {
        // A ride can end while the location service is down.
        if (error.status === 0 || error.status === 429) throw error;
      });
      await this.sendSteps();
    } catch {
      this.awaited.peek()?.finish();
    }
    this.isDelivering = false;
    if (this.next() || this.positions.hasGap.peek()) this.retry = window.setTimeout(() => void this.deliver(), RETRY_MS);
  }

  stop(): void {
    clearTimeout(this.retry);
  }

  private next(): Step | undefined {
    const [first] = this.steps.peek();
    return first?.refusal ? undefined : first;
  }

  private async sendSteps(): Promise<void> {
    const step = this.next();
    if (!step) return;
    const refusal = await this.send(step);
    const awaited = this.awaited.peek()?.key === step.key ? this.awaited.peek() : undefined;
    // After a long dead spot the trip may be gone, but the start with the right code can still count.
    const hasStart = step.type === 'arrive' && this.steps.peek().some(({ type, trip }) => type === 'start' && trip === step.trip);
    const isKept = refusal && !awaited && !(hasStart && refusal.reason.includes('TRIP'));
    this.replace(step, isKept ? [{ ...step, refusal: { reason: refusal.reason, detail: refusal.message } }] : []);
    awaited?.finish(refusal);
    await this.sendSteps();
  }

  /** Returns the refusal, if there is one. Fails without a final result. */
  private async send({ type, trip, fields, key }: Step): Promise<ApiError | undefined> {
    try {
      this.settled(await post(PATHS[type], fields as never, { id: trip, key }));
      return undefined;
    } catch (error) {
      if (!(error instanceof ApiError) || error.isOpen || error.status === 401) throw error;
      this.settled();
      return OVERTAKEN.has(error.reason) ? undefined : error;
    }
  }

  private replace(step: Step, by: readonly Step[]): void {
    this.store(this.steps.peek().flatMap((one) => (one === step ? by : [one])));
  }

  private store(steps: readonly Step[]): void {
    this.list.write(steps);
    this.steps.value = steps;
  }
}
