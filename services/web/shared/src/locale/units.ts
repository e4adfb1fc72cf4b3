/** Distances and times as the city's country writes them. All apps use them, so an operator and a driver talk about the same number. */
import { signal } from '@preact/signals';
import { locale } from './texts';

export interface DistanceUnit {
  symbol: 'km' | 'mi';
  metres: number;
}

const KILOMETRE: DistanceUnit = { symbol: 'km', metres: 1000 };
const MILE: DistanceUnit = { symbol: 'mi', metres: 1609.344 };
const FOOT_M = 0.3048;
/** Countries and territories whose road signs show miles (ISO 3166). */
const WITH_MILES = new Set('US GB PR GU VI AS MP LR IM JE GG BS BZ KY VG AI AG DM GD KN LC VC MS TC FK SH'.split(' '));

const WITH_TWELVE_HOURS = 'US PR GU VI AS MP CA AU NZ IN PK BD PH MY EG SA CO';

const unit = signal(KILOMETRE);
export const cityCountry = signal('');

export const hourCycle = () => (WITH_TWELVE_HOURS.split(' ').includes(cityCountry.value) ? 'h12' : 'h23');

/** Chooses the unit by the country of the city that the app shows. */
export function setCountry(country: string | null | undefined): void {
  cityCountry.value = country ?? '';
  unit.value = country && WITH_MILES.has(country) ? MILE : KILOMETRE;
}

export function distanceUnit(): DistanceUnit {
  return unit.value;
}

function withSymbol(value: number, digits: number, symbol: string): string {
  return `${value.toLocaleString(locale(), { maximumFractionDigits: digits })}\u00a0${symbol}`;
}

/** `0.3 mi` or `12 km`: the length of a ride. */
export function longDistance(metres: number): string {
  const value = metres / unit.value.metres;
  return withSymbol(value, value < 100 ? 1 : 0, unit.value.symbol);
}

/** The same, but `350 ft` or `120 m` for a short way. */
export function distance(metres: number): string {
  const toTens = (value: number) => Math.round(value / 10) * 10;
  if (unit.value === MILE) return metres < MILE.metres / 10 ? withSymbol(toTens(metres / FOOT_M), 0, 'ft') : longDistance(metres);
  return toTens(metres) < 1000 ? withSymbol(toTens(metres), 0, 'm') : longDistance(metres);
}
