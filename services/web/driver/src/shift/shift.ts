/**
 * The driver's work: a WebSocket that brings offers and changes of the trip, and takes commands and positions. The steps of a
 * ride go through the outbox, so that they survive a dead spot.
 *
 * A driver is online while they send positions as `available`. The choice is stored, so that a browser that the phone has closed
 * continues where it was.
 */
import { computed, effect, signal, untracked } from '@preact/signals';
import { remember, remembered } from '../../../shared/src/account/account';
import { ApiError, get, post, put, type Schemas } from '../../../shared/src/gateway/api';
import { reportedTime, type City } from '../../../shared/src/gateway/cities';
import { Connection } from '../../../shared/src/gateway/connection';
import { isFromOperator } from '../../../shared/src/notifications/operator-message';
import { persistently } from '../../../shared/src/gateway/persistent';
import { noteMessage } from '../../../shared/src/trip/trip-news';
import { Guide } from '../guidance/guide';
import { staysAwake } from './awake';
import { Commands } from './commands';
import { Outbox } from './outbox';
import { forgetPosition, position, positionState, refreshPosition, watchPosition, type Position } from './position';
import { ringOnce, startRinging, stopRinging } from './ring';
import { StoredPositions, type Ping } from './stored-positions';
import { afterSteps } from '../trip/expected';

export type Trip = Schemas['TripView'];
export type Offer = Schemas['OfferView'];
export type Suggestion = Schemas['SuggestionView'];
export type Problem = Schemas['ErrorView'];
export type Message = Schemas['MessageView'];

type Incoming =
  | ({ type: 'offer' } & Offer)
  | { type: 'trip'; trip: Trip; yours: boolean }
  | ({ type: 'shift' } & Schemas['ShiftView'])
  | { type: 'ping_interval'; interval_s: number }
  | ({ type: 'suggestion' } & Suggestion)
  | ({ type: 'suggestion_over' } & Schemas['SuggestionOverView'])
  | ({ type: 'notification' } & Message)
  | ({ type: 'result' } & Schemas['ResultView'])
  | ({ type: 'error' } & Problem);

/** Time between two positions, until the gateway asks for another one. */
const PING_MS = 4_000;
/** The pause before the current trip is read again that could not be read. */
const REREAD_MS = 5_000;
/** Reasons why the driver cannot be online. The gateway checks each position. */
const REFUSALS = /^(DRIVER|VEHICLE|DOCUMENT|PRODUCT)_/;
/** Stored while the gateway may not know whether the driver is available. */
const UNTOLD = 'untold';
/** Messages that change where the driver must go, or that need an answer. */
const AUDIBLE = new Set(['TRIP_ASSIGNED', 'TRIP_TAKEN', 'DEPARTURE_CHECK', 'DRIVER_PAUSED']);
const DRIVEN = new Set(['EN_ROUTE', 'ARRIVED', 'IN_PROGRESS']);

export class Shift {
  readonly isOnline = signal(remembered<boolean>('online') ?? false);
  readonly offer = signal<Offer | undefined>(undefined);
  /** Whether the last offer expired before the driver's answer arrived. */
  readonly hasMissed = signal(false);
  /** The trip as the gateway has sent it last. It is stored, so that the app opens with it in a dead spot. */
  readonly confirmed = signal(remembered<Trip>('driven'));
  /** The steps past which the app has gone on without their result. */
  readonly unsent = computed(() => this.outbox.steps.value.filter((step) => step.key !== this.outbox.awaited.value?.key));
  private readonly expected = computed(() => this.confirmed.value && afterSteps(this.confirmed.value, this.unsent.value, this.city.cash_step_minor));
  readonly trip = computed(() => (this.unsentEnd.value ? undefined : this.expected.value));
  /** The ride that has ended only on this phone. */
  readonly unsentEnd = computed(() => (this.expected.value?.state === 'COMPLETED' ? this.expected.value : undefined));
  /** Such a ride as the driver saw it first. The office can have changed its price meanwhile. */
  readonly shownEnd = signal<Trip | undefined>(undefined);
  readonly suggestion = signal<Suggestion | undefined>(undefined);
  /** The trip that has just ended, or was taken from the driver, until they have seen it. */
  readonly ended = signal<Trip | undefined>(undefined);
  /** The last cash ride, until the driver has dismissed its fare. Another offer or trip can come before that. */
  readonly toCollect = signal(remembered<Trip>('collect'));
  /** The trip about which the driver is asked whether they are coming. */
  readonly askedAbout = signal<string | undefined>(undefined);
  /** The trip whose destination the rider or an operator has changed, until the driver has seen it. */
  readonly redirected = signal<string | undefined>(undefined);
  /** The office's last change of a trip, until the driver has seen it. */
  readonly edited = signal<Message | undefined>(undefined);
  /** What the driver earns with their last trip. */
  readonly pay = signal<{ trip: string; amount: Schemas['MoneyView'] | null } | undefined>(undefined);
  /** Why the driver cannot be online. */
  readonly refusal = signal<Problem | undefined>(undefined);
  /** How long the driver may still work, in a city with limits. */
  readonly left = signal<Schemas['ShiftView'] | undefined>(undefined);
  /** What operators have written, until the driver has read it. It is stored, because a phone can close a hidden page. */
  readonly messages = signal(remembered<readonly Message[]>('messages') ?? []);
  readonly connection: Connection<Incoming>;
  readonly positions: StoredPositions;
  readonly outbox: Outbox;
  readonly guide: Guide;

  private readonly pingMs = signal(PING_MS);
  private readonly commands: Commands;
  /** The last status that was sent, and since when. */
  private reported = { status: '', since: 0 };
  /** The trip that the driver has given back. */
  private givenBack: string | undefined;
  /** The newest known version of each trip. The result of a command and the events about it arrive in any order. */
  private readonly versions = new Map<string, number>();
  /** The last request that sets whether the driver is available for positions from Traccar Client. */
  private told: Promise<unknown> = Promise.resolve();
  /** Changes with each message about an offer or a trip. */
  private changes = 0;
  private rereading = 0;

  constructor(readonly city: City) {
    const path = `/v1/driver/ws?city=${encodeURIComponent(city.id)}`;
    this.connection = new Connection<Incoming>(
      path,
      (message) => this.handle(message),
      () => this.opened(),
    );
    this.positions = new StoredPositions(city.id, () => position.peek() && this.message(position.peek()!, this.status() ?? 'offline'));
    this.outbox = new Outbox(this.positions, (trip) => (trip ? this.showOwn(trip) : void this.readCurrent()));
    this.guide = new Guide(city.id, this.trip);
    this.commands = new Commands(
      (message) => this.connection.send(message),
      () => this.connection.state.peek() === 'open',
    );
  }

  /** Works until the returned function is called. */
  start(): () => void {
    let pinging = setInterval(() => this.ping(), PING_MS);
    const stopFollowing = effect(() => {
      clearInterval(pinging);
      pinging = setInterval(() => this.ping(), this.pingMs.value);
    });
    const visible = () => {
      if (!document.hidden) this.ping();
    };
    document.addEventListener('visibilitychange', visible);
    const stops = [
      this.connection.start(),
      () => this.outbox.stop(),
      this.guide.start(),
      effect(() => remember('driven', this.confirmed.value)),
      effect(() => {
        const end = this.unsentEnd.value;
        if (end && end.id !== this.shownEnd.peek()?.id) this.shownEnd.value = end;
      }),
      effect(() => {
        const isWorking = this.isOnline.value || !!this.trip.value;
        staysAwake.value = isWorking;
        if (isWorking) watchPosition();
        else untracked(() => this.stopWorking());
      }),
      effect(() => remember('collect', this.toCollect.value)),
      effect(() => (this.offer.value ? startRinging() : stopRinging())),
      // The first position and each new status are sent at once.
      effect(() => {
        const isKnown = positionState.value === 'found' && this.connection.state.value !== 'connecting';
        if (this.status() && isKnown) untracked(() => this.ping());
      }),
    ];
    void this.outbox.deliver();
    return () => {
      stopFollowing();
      clearInterval(pinging);
      document.removeEventListener('visibilitychange', visible);
      for (const stop of stops) stop();
      stopRinging();
      staysAwake.value = false;
      forgetPosition();
    };
  }

  /** During a trip, the choice applies when the trip ends. The result is there when also the driver's other devices know it. */
  setOnline(isOnline: boolean): Promise<unknown> {
    this.refusal.value = undefined;
    this.hasMissed.value = false;
    this.suggestion.value = undefined;
    this.isOnline.value = isOnline;
    remember('online', isOnline);
    return this.tellAvailable();
  }

  /**
   * Traccar Client sends positions, but not whether the driver is available, so this request says it. Requests are sent one after the other,
   * and each says the last choice. Without an answer, the next connection repeats it: a driver who is offline must get no offers.
   */
  private tellAvailable(): Promise<unknown> {
    const tell = () => put('/v1/driver/position-keys', { available: this.isOnline.peek() });
    this.told = this.told.then(async () => {
      remember(UNTOLD, true);
      await persistently(tell).then(
        () => remember(UNTOLD, undefined),
        () => undefined,
      );
    });
    return this.told;
  }

  /** Sends a command about a trip. The result is a change of the trip. */
  async command(type: string, trip: string, fields: object = {}): Promise<void> {
    if (type === 'release') this.givenBack = trip;
    // With a meter, the pay is known only after the ride.
    if (type === 'accept') this.pay.value = { trip, amount: this.offer.value?.is_estimate ? null : (this.offer.value?.driver_pay ?? null) };
    const result = await this.commands.run(type, { trip, ...fields }).catch((error: unknown) => {
      if (error instanceof ApiError && error.reason === 'SWAP_PENDING') return undefined;
      // The trip can have changed without a message, for example because an operator has completed it.
      void this.readCurrent();
      throw error;
    });
    if ((type === 'decline' || !result) && this.offer.value?.trip === trip) this.offer.value = undefined;
    if (result?.trip) this.setTrip(result.trip, type !== 'decline' && type !== 'release');
  }

  async startStreetRide({ lat, lon }: Position): Promise<void> {
    this.showOwn(await post('/v1/driver/street-rides', { city: this.city.id, position: { lat, lon } }));
  }

  /** Shows the driver's trip from the answer to a request. */
  showOwn(trip: Trip): void {
    this.setTrip(trip, true);
  }

  async reply(suggestion: Suggestion, type: 'follow' | 'dismiss'): Promise<void> {
    await this.commands.run(type, { suggestion: suggestion.suggestion });
    if (type === 'dismiss') this.suggestion.value = undefined;
  }

  /** The offer has expired without an answer. */
  missOffer({ trip, epoch }: Offer): void {
    const open = this.offer.value;
    if (open?.trip !== trip || open.epoch !== epoch) return;
    this.offer.value = undefined;
    this.hasMissed.value = !open.is_swap;
  }

  /** The driver has read a message. */
  closeMessage(message: Message): void {
    this.keepMessages(this.messages.value.filter((one) => one !== message));
  }

  /** The driver has seen how their last trip ended. */
  closeEnded(): void {
    if (this.ended.value?.id === this.toCollect.value?.id) this.closeFare();
    this.ended.value = undefined;
  }

  closeFare(): void {
    this.toCollect.value = undefined;
  }

  /** Tells the rider that the driver is coming, which keeps the trip theirs. */
  async confirmDeparture(trip: string): Promise<void> {
    await post('/v1/trips/{id}/conversation', { sentence: 'COMING' }, { id: trip });
    this.askedAbout.value = undefined;
  }

  /** The driver has seen that their destination has changed. */
  closeRedirected(): void {
    this.redirected.value = undefined;
  }

  closeEdited(): void {
    this.edited.value = undefined;
  }

  private stopWorking(): void {
    const at = position.peek();
    if (at) this.connection.send({ type: 'ping', ...this.message(at, 'offline') });
    forgetPosition();
  }

  private opened(): void {
    this.commands.repeat();
    // The newest position is the first, so that nobody takes an old one for it.
    this.ping();
    void this.outbox.deliver();
    void this.readCurrent();
    void this.listen();
    if (remembered(UNTOLD)) void this.tellAvailable();
  }

  private handle(message: Incoming): void {
    switch (message.type) {
      case 'offer':
        this.changes++;
        this.hasMissed.value = false;
        this.offer.value = message;
        break;
      case 'trip':
        this.setTrip(message.trip, message.yours);
        break;
      case 'suggestion':
        this.suggestion.value = message;
        break;
      case 'suggestion_over':
        if (this.suggestion.value?.suggestion === message.suggestion) this.suggestion.value = undefined;
        break;
      case 'shift':
        this.left.value = message;
        break;
      case 'ping_interval':
        this.pingMs.value = message.interval_s * 1_000;
        break;
      case 'result':
        this.commands.handle(message);
        break;
      case 'notification':
        this.notify(message);
        break;
      case 'error':
        if (this.isOnline.value && REFUSALS.test(message.reason)) {
          void this.setOnline(false);
          this.refusal.value = message;
        }
    }
  }

  private setTrip(trip: Trip, isMine: boolean): void {
    if ((this.versions.get(trip.id) ?? 0) > trip.version) return;
    this.versions.set(trip.id, trip.version);
    const current = this.confirmed.value;
    this.changes++;
    if (this.offer.value?.trip === trip.id) this.offer.value = undefined;
    if (isMine && DRIVEN.has(trip.state)) {
      this.confirmed.value = trip;
      this.hasMissed.value = false;
      this.suggestion.value = undefined;
      this.ended.value = undefined;
    } else if (current?.id === trip.id) {
      this.confirmed.value = undefined;
      if (trip.id !== this.givenBack) this.ended.value = trip;
      if (trip.state === 'COMPLETED' && trip.payment_method === 'CASH' && !trip.unpaid) this.toCollect.value = trip;
    }
  }

  /** After a pause the gateway sends what the driver has, but not what they have no more. */
  private async readCurrent(): Promise<void> {
    const before = this.changes;
    const current = await get('/v1/driver/current').catch(() => undefined);
    if (!current) {
      // Without an answer, the app could show a trip for ever that has ended. A new connection reads it anyway.
      clearTimeout(this.rereading);
      if (this.connection.state.peek() === 'open') this.rereading = window.setTimeout(() => void this.readCurrent(), REREAD_MS);
      return;
    }
    if (before !== this.changes) return;
    if (this.offer.value && !current.offer && !current.trip) this.hasMissed.value = true;
    this.offer.value = current.offer ?? undefined;
    const known = this.confirmed.value;
    if (current.trip) this.setTrip(current.trip, true);
    else if (known) {
      const lost = await get('/v1/trips/{id}', { id: known.id }).catch(() => undefined);
      if (this.confirmed.value?.id === known.id) this.confirmed.value = undefined;
      this.ended.value = lost;
    }
  }

  /** Asks for the messages of the driver's log, so that no device is notified about what this page shows. */
  private async listen(): Promise<void> {
    // A gateway without the notification service has no messages.
    const log = remembered('seq') === undefined ? await persistently(() => get('/v1/messages')).catch(() => undefined) : undefined;
    // A message can have arrived meanwhile.
    const since = remembered<number>('seq') ?? log?.acknowledged_seq;
    if (since !== undefined) this.connection.send({ type: 'listen', since });
  }

  private notify(message: Message): void {
    remember('seq', message.seq);
    if (message.kind === 'RIDE_COMPLETED' && message.trip) this.pay.value = { trip: message.trip, amount: message.amount };
    if (message.kind === 'DESTINATION_CHANGED') this.redirected.value = message.trip ?? undefined;
    if (message.kind === 'RIDE_EDITED') this.edited.value = message;
    if (message.kind === 'DEPARTURE_CHECK') this.askedAbout.value = message.trip ?? undefined;
    if (AUDIBLE.has(message.kind)) ringOnce();
    noteMessage(message);
    if (isFromOperator(message)) this.keepMessages([...this.messages.value, message]);
    // Nobody sees a hidden page. Without this answer, the phone shows a notification.
    if (!document.hidden) this.connection.send({ type: 'acknowledge', seq: message.seq });
  }

  private keepMessages(unread: readonly Message[]): void {
    this.messages.value = unread;
    remember('messages', unread);
  }

  private status(): string | undefined {
    const state = this.trip.value?.state;
    if (state) return state === 'IN_PROGRESS' ? 'on_trip' : 'en_route';
    return this.isOnline.value ? 'available' : undefined;
  }

  private ping(): void {
    const status = this.status();
    if (!status) return;
    refreshPosition();
    const at = position.peek();
    if (!at) return;
    const message = this.message(at, status);
    const isSent = this.connection.send({ type: 'ping', ...message });
    // The way of a ride counts, also through a tunnel.
    if (status !== 'available') this.positions.add(message, isSent);
  }

  /** Location ignores a position that is not newer than the last one, and with it a new status. So that counts from now on. */
  private message(at: Position, status: string): Ping {
    // The phone's clock can be set back.
    if (status !== this.reported.status || Date.now() < this.reported.since) this.reported = { status, since: Date.now() };
    return ping({ ...at, at: Math.max(at.at, this.reported.since) }, status);
  }
}

function ping({ at, ...rest }: Position, status: string): Ping {
  return { ...rest, recorded_at_ms: reportedTime(at), status } as Ping;
}
