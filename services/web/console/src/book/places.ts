/** Places that a caller can name: their usual addresses, results of the address search, and coordinates. */
import { get, post } from '../../../shared/src/gateway/api';
import { chosenPlace, placeDetail, placeTitle, type ChosenPlace } from '../../../shared/src/places/chosen-place';
import { detailOf, doubtOf, type FoundPlace } from '../../../shared/src/places/places';
import type { City } from '../live/feed';
import { OPEN_ORDER } from '../parts/data/names';
import { t } from '../locale/language';

/** A line in the list of a field. */
export interface Option {
  name: string;
  detail?: string | undefined;
  /** Why this may not be what the caller means. */
  doubt?: string | undefined;
  /** What the order says about the place. Coordinates have no name in it. */
  chosen?: ChosenPlace | undefined;
}

export interface Place extends Option {
  lat: number;
  lon: number;
}

export const NO_DESTINATION: Option = { name: OPEN_ORDER, detail: t('The passenger tells the driver', 'Der Fahrgast sagt es dem Fahrer') };

export const isPlace = (option: Option | undefined): option is Place => !!option && 'lat' in option;

/** What a list shows beside the name. */
export function hintOf({ detail, chosen }: Option): string {
  return [chosen?.entrance, chosen?.note, detail].filter(Boolean).join(' · ');
}

export const findCaller = (phone: string, city: City) => post('/v1/operator/callers/find', { phone, city: city.id });
export type Caller = Awaited<ReturnType<typeof findCaller>>;

const RESULTS_MAX = '8';

/** The places that match a text, best first. Those near the other end of the ride come earlier. */
export async function findPlaces(city: City, text: string, near: Place | undefined, stop: AbortSignal): Promise<Place[]> {
  const point = coordinatesIn(text);
  if (point) return [point];
  const query = { city: city.id, query: text, limit: RESULTS_MAX, near: near && `${near.lat},${near.lon}` };
  const { places } = await get('/v1/places', { query, signal: stop });
  return places.map(placeFrom);
}

export function placeFrom(place: FoundPlace): Place {
  return { name: place.name, detail: detailOf(place), doubt: doubtOf(place), chosen: chosenPlace(place), lat: place.lat, lon: place.lon };
}

/** A point on the map, with the name of the nearest address if there is one. */
export async function placeAt(city: City, { lat, lon }: { lat: number; lon: number }): Promise<Place> {
  const found = await get('/v1/places/nearest', { query: { city: city.id, lat: String(lat), lon: String(lon) } }).catch(() => undefined);
  const detail = t('Chosen on the map', 'Auf der Karte gewählt');
  return found?.place ? { name: found.place.name, detail, chosen: chosenPlace(found.place), lat, lon } : { name: pointText(lat, lon), detail, lat, lon };
}

/** `37.7793, -122.4193` */
export function coordinatesIn(text: string): Place | undefined {
  const match = /^\s*(-?\d{1,2}(?:\.\d+)?)[,\s]+(-?\d{1,3}(?:\.\d+)?)\s*$/.exec(text);
  if (!match) return undefined;
  const [lat, lon] = [Number(match[1]), Number(match[2])];
  return { name: pointText(lat, lon), detail: t('Coordinates', 'Koordinaten'), lat, lon };
}

function pointText(lat: number, lon: number): string {
  return `${lat.toFixed(5)}, ${lon.toFixed(5)}`;
}

/** Where the caller usually goes in this city, the most frequent place first. */
export function usualPlaces(caller: Caller | undefined, city: City): Place[] {
  const here = (caller?.addresses ?? []).filter((address) => address.city === city.id);
  return here.map(({ name, place, lat, lon, used }) => {
    const often = used > 1 ? t(`Frequent address, ${used} trips`, `Stammadresse, ${used} Fahrten`) : t('Previous trip', 'Frühere Fahrt');
    const address = placeDetail({ ...place, entrance: null });
    return { name: placeTitle(place) ?? name ?? pointText(lat, lon), detail: address ? `${address} · ${often}` : often, chosen: place ?? undefined, lat, lon };
  });
}
