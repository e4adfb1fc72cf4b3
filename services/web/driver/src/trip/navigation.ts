/**
 * Links that open an app for navigation. They have the schemes of these apps and no web address, so the browser loads nothing from
 * another host.
 */
import { signal } from '@preact/signals';

export interface Place {
  lat: number;
  lon: number;
}

const KEY = 'hexcab.navigation';
const isApple = /iPhone|iPad|Macintosh/.test(navigator.userAgent);

/** The apps by name. The first is the one that the phone opens for places. */
const APPS: Record<string, (to: string) => string> = isApple
  ? {
      phone: (to) => `maps://?daddr=${to}&dirflg=d`,
      google: (to) => `comgooglemaps://?daddr=${to}&directionsmode=driving`,
      waze: (to) => `waze://?ll=${to}&navigate=yes`,
    }
  : {
      phone: (to) => `geo:${to}?q=${to}`,
      google: (to) => `google.navigation:q=${to}`,
      waze: (to) => `waze://?ll=${to}&navigate=yes`,
    };

export const navigationApps = Object.keys(APPS);
export const navigationApp = signal(stored());

function stored(): string {
  const name = localStorage.getItem(KEY);
  return name && name in APPS ? name : 'phone';
}

export function chooseNavigation(name: string): void {
  navigationApp.value = name;
  localStorage.setItem(KEY, name);
}

/** The link to a place. */
export function directions({ lat, lon }: Place): string {
  return APPS[navigationApp.value]!(`${lat.toFixed(6)},${lon.toFixed(6)}`);
}
