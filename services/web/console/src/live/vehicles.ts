/**
 * The positions of all drivers in typed arrays, outside of the state of components. Each vehicle glides from where it was to
 * its new position, in the time that passed between its last two positions. The graphics card does that: nothing here runs
 * for each frame.
 */
import type { MercatorCoordinate } from 'maplibre-gl';
import { isCalm } from '../../../shared/src/page/motion';

/** Numbers per vehicle: start x, y, end x, y, start time, duration, heading, status. */
export const STRIDE = 8;
const [X0, Y0, X1, Y1, START, TIME, HEADING, STATUS] = [0, 1, 2, 3, 4, 5, 6, 7];

export const status = { gone: 0, free: 1, toRider: 2, withRider: 3, offline: 4, offered: 5 } as const;

/** The shortest time in which a vehicle glides to its position, in seconds. */
const GLIDE_MIN_S = 0.4;
/** A vehicle jumps over longer distances, in parts of the world's width (about 4 km). */
const JUMP = 1e-4;

export class Vehicles {
  data = new Float32Array(256 * STRIDE);
  /** Numbers below this one are in use. */
  count = 0;
  /** How far the fastest vehicle moves in a second, in parts of the world's width. */
  speed = 0;
  /** When the last vehicle has arrived at its position, in the time of `move`. Until the next change, they all stand still. */
  stillFrom = 0;
  /** The longest time in which a vehicle glides to its position, in seconds. It is longer than the interval of positions. */
  glideMax = 6;
  /** Increases with each change. */
  version = 0;
  readonly ids: (string | undefined)[] = [];
  readonly numbers = new Map<string, number>();
  private readonly reported: number[] = [];
  private readonly offered = new Set<number>();

  /** Positions are relative to this point, because the numbers on the graphics card have only 24 bits. */
  constructor(readonly origin: MercatorCoordinate) {}

  clear(): void {
    this.data.fill(0);
    this.count = 0;
    this.ids.length = 0;
    this.numbers.clear();
    this.offered.clear();
    this.stillFrom = 0;
    this.version++;
  }

  add(number: number, id: string): void {
    while ((number + 1) * STRIDE > this.data.length) {
      const larger = new Float32Array(this.data.length * 2);
      larger.set(this.data);
      this.data = larger;
    }
    this.count = Math.max(this.count, number + 1);
    this.ids[number] = id;
    this.numbers.set(id, number);
    this.data.fill(0, number * STRIDE, (number + 1) * STRIDE);
  }

  remove(number: number): void {
    const id = this.ids[number];
    if (id !== undefined) this.numbers.delete(id);
    this.ids[number] = undefined;
    this.offered.delete(number);
    this.data[number * STRIDE + STATUS] = status.gone;
    this.version++;
  }

  /** Applies positions of the live map, five numbers for each, at this time in seconds. */
  move(records: readonly number[], now: number): void {
    const { data, origin } = this;
    const calm = isCalm();
    let fastest = 0;
    for (let at = 0; at < records.length; at += 5) {
      const number = records[at]!;
      const offset = number * STRIDE;
      const x = (records[at + 2]! / 1e6 + 180) / 360 - origin.x;
      const y = mercatorY(records[at + 1]! / 1e6) - origin.y;
      const isNew = data[offset + STATUS] === status.gone;
      const [fromX, fromY] = isNew ? [x, y] : this.at(number, now);
      const far = Math.hypot(x - fromX, y - fromY);
      const jumps = calm || far > JUMP;
      const time = Math.min(Math.max(now - data[offset + START]!, GLIDE_MIN_S), this.glideMax);
      data[offset + X0] = jumps ? x : fromX;
      data[offset + Y0] = jumps ? y : fromY;
      data[offset + X1] = x;
      data[offset + Y1] = y;
      data[offset + START] = now;
      data[offset + TIME] = time;
      data[offset + HEADING] = (records[at + 3]! * Math.PI) / 180;
      this.reported[number] = records[at + 4]!;
      data[offset + STATUS] = this.shown(number);
      if (jumps || far === 0) continue;
      fastest = Math.max(fastest, far / time);
      this.stillFrom = Math.max(this.stillFrom, now + time);
    }
    this.speed = Math.max(fastest, this.speed * 0.7);
    this.version++;
  }

  /** Marks the drivers who have an open offer. */
  setOffered(ids: Iterable<string>): void {
    const before = [...this.offered];
    this.offered.clear();
    for (const id of ids) {
      const number = this.numbers.get(id);
      if (number !== undefined) this.offered.add(number);
    }
    for (const number of [...before, ...this.offered]) {
      if (this.data[number * STRIDE + STATUS] !== status.gone) this.data[number * STRIDE + STATUS] = this.shown(number);
    }
    this.version++;
  }

  private shown(number: number): number {
    const reported = this.reported[number] ?? status.offline;
    return reported === status.free && this.offered.has(number) ? status.offered : reported;
  }

  statusOf(number: number): number {
    return this.data[number * STRIDE + STATUS] ?? status.gone;
  }

  /** The position at this time, relative to the origin. */
  at(number: number, now: number): [number, number] {
    const { data } = this;
    const offset = number * STRIDE;
    const part = Math.min(Math.max((now - data[offset + START]!) / data[offset + TIME]!, 0), 1);
    const along = (from: number, to: number) => from + (to - from) * part;
    return [along(data[offset + X0]!, data[offset + X1]!), along(data[offset + Y0]!, data[offset + Y1]!)];
  }

  /** Where a driver is drawn at this time, if they are online. */
  placeOf(driver: string | undefined, now: number): { lat: number; lon: number } | undefined {
    const number = driver === undefined ? undefined : this.numbers.get(driver);
    if (number === undefined || this.statusOf(number) === status.gone) return undefined;
    const [x, y] = this.at(number, now);
    return { lat: latitudeAt(y + this.origin.y), lon: (x + this.origin.x) * 360 - 180 };
  }

  /** How many vehicles have each status. */
  countByStatus(): number[] {
    const counts = [0, 0, 0, 0, 0, 0];
    for (let number = 0; number < this.count; number++) counts[this.statusOf(number)]!++;
    return counts;
  }
}

function latitudeAt(y: number): number {
  return (Math.atan(Math.sinh((0.5 - y) * 2 * Math.PI)) * 180) / Math.PI;
}

function mercatorY(latitude: number): number {
  return 0.5 - Math.log(Math.tan(Math.PI / 4 + (latitude * Math.PI) / 360)) / (2 * Math.PI);
}
