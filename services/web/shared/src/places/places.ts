/** Finds places of a city by name, and the address of a point, with the city's own data. */
import { get, type Schemas } from '../gateway/api';
import type { City, Place } from '../gateway/cities';
import { texts } from '../locale/texts';

export type FoundPlace = Schemas['PlaceView'];

const t = texts(
  {
    number: (number: string) => `No. ${number} not found; this is the nearest`,
    words: (words: string) => `Partial match: “${words}” is not on the map here`,
    estimated: 'Approximate location',
  },
  {
    number: (number) => `Nr. ${number} ist nicht bekannt; dies liegt am nächsten`,
    words: (words) => `Teiltreffer: „${words}“ gibt es hier nicht auf der Karte`,
    estimated: 'Ungefähre Lage',
  },
);

const RESULTS_MAX = '8';
const known = new Map<string, Promise<FoundPlace | null>>();

/** The places that match a text, best first. */
export async function findPlaces(city: City, text: string, near: Place | undefined, signal: AbortSignal): Promise<readonly FoundPlace[]> {
  const query = { city: city.id, query: text, limit: RESULTS_MAX, near: near && `${near.lat.toFixed(5)},${near.lon.toFixed(5)}` };
  return (await get('/v1/places', { query, signal })).places;
}

/** The nearest address, or nothing if the city has no addresses. */
export function nearestPlace(city: Pick<City, 'id'>, { lat, lon }: Place): Promise<FoundPlace | null> {
  const query = { city: city.id, lat: lat.toFixed(5), lon: lon.toFixed(5) };
  const key = Object.values(query).join();
  const failed = () => {
    // The next one who asks gets another try.
    known.delete(key);
    return null;
  };
  const answer = known.get(key) ?? get('/v1/places/nearest', { query }).then(({ place }) => place, failed);
  known.set(key, answer);
  return answer;
}

/** Why this may not be the place that was typed. Such a place is never chosen by Enter alone. */
export function doubtOf({ unknown_number: number, unknown_words: words }: FoundPlace): string | undefined {
  if (number) return t().number(number);
  return words ? t().words(words) : undefined;
}

/** What a list shows below the name. */
export function detailOf(place: FoundPlace): string | undefined {
  return [place.area, place.is_estimated && t().estimated].filter(Boolean).join(' · ') || undefined;
}
