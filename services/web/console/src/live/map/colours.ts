/** Colours that people with a colour vision deficiency can tell apart: Okabe and Ito's for states, and one hue for surge. */
import { t } from '../../locale/language';
import { status } from '../vehicles';

/** The statuses of drivers in the order of the legend. */
export const STATUSES = [
  { key: 'free', bit: status.free, label: t('Available', 'Frei'), light: '#009e73', dark: '#1fb589' },
  { key: 'offered', bit: status.offered, label: t('Offer pending', 'Angebot offen'), light: '#b3588c', dark: '#cc79a7' },
  { key: 'to-rider', bit: status.toRider, label: t('En route', 'Anfahrt'), light: '#d98e00', dark: '#e69f00' },
  { key: 'with-rider', bit: status.withRider, label: t('On trip', 'Besetzt'), light: '#0072b2', dark: '#56b4e9' },
] as const;

export function vehicleColours(dark: boolean): string[] {
  const colours = Array.from({ length: 6 }, () => '#8a97a3');
  for (const one of STATUSES) colours[one.bit] = dark ? one.dark : one.light;
  return colours;
}

/** Surge has one warm hue. It is almost clear at the first multiplier of the scale, and strong at the last one. */
export const SURGE = { light: '#e0402a', dark: '#ff6247', range: [1, 2.5], opacity: [0.05, 0.5] } as const;
