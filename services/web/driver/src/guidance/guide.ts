/** Guides the driver along the current leg of their trip: it follows each position, fetches routes, and speaks. */
import { effect, signal, untracked, type ReadonlySignal } from '@preact/signals';
import { metresBetween, type Place } from '../../../shared/src/gateway/cities';
import { position, type Position } from '../shift/position';
import type { Trip } from '../shift/shift';
import { announce, type Announcement } from './announcements';
import { sentence } from './instructions';
import { legsLeft, type Leg } from './legs';
import { advance, begin, CONFIRM_JUMP_MS, steer, type Course, type Progress } from './progress';
import type { Route } from './route';
import { fetchRoute, RouteStore, type RouteFailure } from './route-store';
import { allowSpeech, speak, stopSpeaking } from './voice';

export interface Guidance {
  leg: Leg;
  /** None until there are a route and a position. */
  drive: { route: Route; progress: Progress } | undefined;
  /** Why the last request for a route has failed. */
  failure: RouteFailure | undefined;
}

/** The least time between two requests for the same leg, and for the later legs. */
const RETRY_MS = 3_000;
const PREFETCH_RETRY_MS = 10_000;
/** Without turns the app asks again after this distance, because the car can have come onto the map. */
const UNGUIDED_RETRY_M = 300;
/** A driver who looks for a place to stop needs no new route. */
export const PARKING_M = 50;

export class Guide {
  readonly guidance = signal<Guidance | undefined>(undefined);

  private readonly store = new RouteStore();
  private later: readonly Leg[] = [];
  private course: Course | undefined;
  private spoken: Announcement | undefined;
  /** The last request for the current leg. */
  private request: { from: Place; since: number; isOpen: boolean } | undefined;
  private prefetchAfter = 0;
  /** The later legs for which the city has no route. */
  private readonly unroutable = new Set<string>();

  constructor(
    private readonly city: string,
    private readonly trip: ReadonlySignal<Trip | undefined>,
  ) {}

  /** Works until the returned function is called. */
  start(): () => void {
    const stopTrip = effect(() => {
      const legs = this.trip.value && legsLeft(this.trip.value);
      untracked(() => this.setLegs(legs?.current, legs?.later ?? []));
    });
    const stopPosition = effect(() => {
      if (!position.value) return;
      this.course = steer(this.course, { ...position.value, at: Date.now() });
      untracked(() => this.move());
    });
    const timer = setInterval(() => this.tick(), 1_000);
    addEventListener('click', allowSpeech, { once: true });
    return () => {
      stopTrip();
      stopPosition();
      clearInterval(timer);
      removeEventListener('click', allowSpeech);
      this.guidance.value = undefined;
      stopSpeaking();
    };
  }

  /** Says the next turn, even if it was said before. */
  repeat(): void {
    this.spoken = undefined;
    this.announce();
  }

  /** The lines of the later legs, as far as they are known. */
  laterLine(): Place[] {
    return this.later.flatMap((leg) => this.store.find(leg)?.line ?? []);
  }

  private setLegs(leg: Leg | undefined, later: readonly Leg[]): void {
    this.later = later;
    this.store.keepOnly(leg ? [leg, ...later] : later);
    if (leg?.key === this.guidance.value?.leg.key) return;
    stopSpeaking();
    this.spoken = undefined;
    this.request = undefined;
    this.guidance.value = leg && { leg, drive: undefined, failure: undefined };
    this.move();
  }

  /** A phone that stands can report nothing. Its last position then still counts, and a failed request is repeated all the same. */
  private tick(): void {
    const progress = this.guidance.value?.drive?.progress;
    const last = progress?.trail.at(-1);
    if (last && last !== progress?.car && Date.now() - last.at >= CONFIRM_JUMP_MS) this.move();
    else this.fetchMissing();
  }

  private move(): void {
    const guidance = this.guidance.value;
    const car = currentFix();
    if (!guidance || !car) return;
    const { leg, drive } = guidance;
    const route = drive?.route ?? this.store.find(leg);
    if (route) this.show(leg, route, drive ? advance(route, drive.progress, car) : begin(route, car, this.store.alongM(leg)));
    this.fetchMissing();
  }

  private show(leg: Leg, route: Route, progress: Progress): void {
    const failure = progress.state === 'off' ? this.guidance.value?.failure : undefined;
    this.guidance.value = { leg, drive: { route, progress }, failure };
    this.store.saveAlongM(leg, progress.alongM);
    this.announce();
  }

  private announce(): void {
    const { leg, drive } = this.guidance.value ?? {};
    const next = drive && announce(drive.route, drive.progress, this.spoken);
    if (!leg || !next) return;
    // The turn itself cannot wait for the end of a sentence.
    if (next.stage === 'now') stopSpeaking();
    this.spoken = next;
    speak(sentence(next, leg.goal));
  }

  private fetchMissing(): void {
    const guidance = this.guidance.value;
    const car = currentFix();
    if (guidance && car && this.needsRoute(guidance, car)) void this.reroute(guidance, car);
    else void this.prefetch();
  }

  private needsRoute({ drive, failure }: Guidance, car: Place): boolean {
    const { request } = this;
    if (request && (request.isOpen || performance.now() - request.since < RETRY_MS)) return false;
    const hasMoved = !request || metresBetween(request.from, car) > UNGUIDED_RETRY_M;
    if (failure === 'never') return hasMoved;
    if (!drive) return true;
    const { route, progress } = drive;
    if (route.turns.length === 0) return hasMoved;
    // A stored route can begin far from the car.
    if (progress.state === 'approaching') return !request || !!failure;
    return progress.state === 'off' && metresBetween(route.line.at(-1)!, car) > PARKING_M;
  }

  private async reroute({ leg, drive }: Guidance, car: Position): Promise<void> {
    const request = { from: car, since: performance.now(), isOpen: true };
    this.request = request;
    const route = await fetchRoute(this.city, car, leg.to, drive?.progress.headingDeg ?? this.course?.last?.headingDeg);
    request.isOpen = false;
    const guidance = this.guidance.value;
    if (this.request !== request || !guidance) return;
    if (typeof route === 'string') {
      this.guidance.value = { ...guidance, failure: route };
      return;
    }
    this.store.save(leg, route);
    this.show(leg, route, begin(route, currentFix() ?? car));
  }

  /** The network can be gone by the time that the next leg begins. */
  private async prefetch(): Promise<void> {
    const leg = this.later.find((one) => !this.store.find(one) && !this.unroutable.has(one.key));
    if (!leg?.from || performance.now() < this.prefetchAfter) return;
    this.prefetchAfter = performance.now() + PREFETCH_RETRY_MS;
    const route = await fetchRoute(this.city, leg.from, leg.to);
    if (route === 'later') return;
    this.prefetchAfter = 0;
    if (route === 'never') this.unroutable.add(leg.key);
    else if (this.later.some((one) => one.key === leg.key)) this.store.save(leg, route);
    void this.prefetch();
  }
}

/** Some browsers repeat the time of a position that has not changed, so it counts from its arrival. */
function currentFix(): Position | undefined {
  const at = position.peek();
  return at && { ...at, at: Date.now() };
}

/** Whether the app cannot lead to the goal, so that another app must. */
export function isUnguided({ drive, failure }: Guidance): boolean {
  return drive ? drive.route.turns.length === 0 : !!failure;
}
