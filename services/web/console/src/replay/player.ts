/**
 * Shows a recorded time of a city. The recording has the same messages as the live map, so everything that shows the live map
 * can show this, too. Only its clock differs: it can stop, jump and run faster.
 *
 * The city goes on while somebody watches the replay. So the list of parts is loaded again at times, and when its end is reached.
 */
import { batch, computed, signal } from '@preact/signals';
import { get } from '../../../shared/src/gateway/api';
import { LiveCity, type City, type CityUpdate } from '../live/feed';
import { daysOf, type Part } from './days';
import { problemText } from '../locale/problems';

/** How many seconds of the city pass in one second. */
export const RATES = [1, 5, 10, 30, 60] as const;
/** How far one key or button goes back, in minutes. The key is the first digit. */
export const BACK_MIN = [10, 30, 60] as const;
const TICK_MS = 100;
/** A longer time without messages is skipped. */
const GAP_MS = 30_000;
/** How often the list of parts is loaded again. */
const PARTS_EVERY_MS = 60_000;

const begins = (part: Part) => Date.parse(part.from);
const ends = (part: Part) => Date.parse(part.until);

export class Replay extends LiveCity {
  override readonly isPast = true;
  readonly isPlaying = signal(false);
  readonly rate = signal(10);
  /** The time on the city's clock, for components. */
  readonly at = signal(0);
  /** Why the wanted time cannot be shown. */
  readonly problem = signal<string | undefined>(undefined);
  /** Where the replay stops by itself, such as the end of a trip. */
  until = Infinity;
  readonly parts = signal<readonly Part[]>([]);
  readonly days = computed(() => daysOf(this.parts.value, this.city.time_zone));
  private base = { city: 0, page: 0 };
  /** The begin of the time that moves vehicles. The graphics card has only 24 bits for it. */
  private zero = 0;
  private updates: CityUpdate[] = [];
  private next = 0;
  /** The part that is shown ends here. The next one ends later, so a replay always ends, also if parts overlap. */
  private end = 0;
  private readonly loading = new Map<string, Promise<CityUpdate[]>>();
  private seeks = 0;
  /** Whether the wanted time is still loading. Meanwhile the clock stands still. */
  private isLoading = false;
  /** Whether the replay was running when a part could not be loaded. */
  private wasPlaying = false;

  constructor(city: City, parts: readonly Part[]) {
    super(city);
    this.parts.value = parts;
  }

  override now(): number {
    return this.base.city + (performance.now() - this.base.page) * this.pace();
  }

  override frame(): number {
    return (this.now() - this.zero) / 1000;
  }

  override pace(): number {
    return this.isPlaying.value && !this.isLoading ? this.rate.value : 0;
  }

  /** Follows its clock until the returned function is called. */
  override watch(): () => void {
    const timer = setInterval(() => this.tick(), TICK_MS);
    // Without a connection the parts that are known can still be watched.
    const refresh = setInterval(() => document.hidden || this.loadParts().catch(() => undefined), PARTS_EVERY_MS);
    return () => {
      clearInterval(timer);
      clearInterval(refresh);
      this.seeks++;
    };
  }

  play(): void {
    this.setClock(this.now());
    this.isPlaying.value = true;
  }

  pause(): void {
    this.setClock(this.now());
    this.isPlaying.value = false;
  }

  setRate(rate: number): void {
    this.setClock(this.now());
    this.rate.value = rate;
  }

  /** Shows the city at this time, or at the next recorded one. */
  async seek(to: number): Promise<void> {
    const part = this.parts.value.find((one) => ends(one) >= to) ?? this.parts.value.at(-1);
    if (part) await this.show(part, to);
  }

  /** Plays the last minutes of the recording. */
  async playLast(minutes: number): Promise<void> {
    if (!(await this.attempt(() => this.loadParts()))) return;
    this.until = Infinity;
    await this.seek(this.lastMinutes(minutes));
    if (this.problem.value === undefined) this.play();
  }

  /** The time this many minutes before the end of the recording. */
  lastMinutes(minutes: number): number {
    return ends(this.parts.value.at(-1)!) - minutes * 60_000;
  }

  /** Tries again what has failed, and goes on if the replay was running. */
  async tryAgain(): Promise<void> {
    const { wasPlaying } = this;
    await this.attempt(async () => {
      await this.loadParts();
      await this.seek(this.now());
    });
    if (wasPlaying && this.problem.value === undefined) this.play();
  }

  /**
   * Runs something that loads. If it fails, the replay pauses and says why. Returns whether it has succeeded, and nobody has
   * chosen another time meanwhile.
   */
  private async attempt(load: (isCurrent: () => boolean) => Promise<void>): Promise<boolean> {
    const seek = ++this.seeks;
    const isCurrent = () => seek === this.seeks;
    this.setClock(this.now());
    this.isLoading = true;
    try {
      await load(isCurrent);
    } catch (error) {
      if (isCurrent()) {
        this.wasPlaying ||= this.isPlaying.value;
        this.isPlaying.value = false;
        this.isLoading = false;
        this.problem.value = problemText(error);
      }
      return false;
    }
    if (!isCurrent()) return false;
    this.setClock(this.base.city);
    this.isLoading = false;
    return true;
  }

  private async show(part: Part, to: number): Promise<void> {
    await this.attempt(async (isCurrent) => {
      const at = Math.min(Math.max(to, begins(part)), ends(part));
      this.setClock(at);
      const updates = await this.load(part);
      if (!isCurrent()) return;
      this.problem.value = undefined;
      this.wasPlaying = false;
      this.begin(part, updates, at);
    });
  }

  private begin(part: Part, updates: CityUpdate[], at: number): void {
    const times = updates.map((update) => Date.parse(update.now));
    const longest = times.reduce((most, time, index) => Math.max(most, time - (times[index - 1] ?? time)), 0);
    this.vehicles.glideMax = Math.min(Math.max((longest / 1000) * 1.2, 6), 60);
    this.updates = updates;
    this.next = 0;
    this.end = Math.max(times.at(-1) ?? 0, ends(part));
    this.events = [];
    this.zero = begins(part) - 1000;
    this.applyUntil(at);
    const following = this.following();
    // Its failure is shown when it is needed.
    if (following) this.load(following).catch(() => undefined);
  }

  /** The first part that has something after the one that is shown. It can be the same part, if it has grown. */
  private following(): Part | undefined {
    return this.parts.value.find((part) => ends(part) > this.end);
  }

  private tick(): void {
    if (this.isLoading) return;
    const now = this.now();
    this.applyUntil(now);
    if (this.isPlaying.value) {
      if (now >= this.until) {
        this.until = Infinity;
        this.pause();
      } else if (this.next === this.updates.length) {
        void this.goOn(now);
      }
    }
    this.at.value = this.now();
  }

  private async goOn(now: number): Promise<void> {
    if (!this.following() && !(await this.attempt(() => this.loadParts()))) return;
    if (!this.isPlaying.value) return;
    const part = this.following();
    if (!part) {
      this.isPlaying.value = false;
      return this.setClock(this.end);
    }
    const isInGap = begins(part) > now && begins(part) - this.end <= GAP_MS;
    if (!isInGap) await this.show(part, now);
  }

  private applyUntil(now: number): void {
    // Lists and the map show the last message only.
    batch(() => {
      for (; this.next < this.updates.length; this.next++) {
        const update = this.updates[this.next]!;
        const at = Date.parse(update.now);
        if (at > now) break;
        this.apply(update, (at - this.zero) / 1000);
      }
    });
  }

  private setClock(city: number): void {
    this.base = { city, page: performance.now() };
    this.at.value = city;
    // The new version makes the map redraw, and move the cars at the new speed.
    this.version.value++;
  }

  private async loadParts(): Promise<void> {
    const { parts } = await get('/v1/operator/recording', { query: { city: this.city.id } });
    if (parts.length > 0) this.parts.value = parts;
  }

  private load(part: Part): Promise<CityUpdate[]> {
    // The last part grows while the city is recorded.
    const key = `${part.from} ${part.until}`;
    let loaded = this.loading.get(key);
    if (!loaded) {
      loaded = get('/v1/operator/recording/part', { query: { city: this.city.id, at: part.from } }).then((found) => found.updates);
      // This part and the next one are enough, and a busy city has megabytes in each.
      for (const old of [...this.loading.keys()].slice(0, -2)) this.loading.delete(old);
      this.loading.set(key, loaded);
      loaded.catch(() => this.loading.delete(key));
    }
    return loaded;
  }
}
