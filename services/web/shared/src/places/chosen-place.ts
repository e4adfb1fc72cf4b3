/** What was chosen for a point of a trip, in words. Only a point without them is named after the nearest address. */
import type { Schemas } from '../gateway/api';
import { texts } from '../locale/texts';

/** Orders send it as it is. */
export type ChosenPlace = Partial<Schemas['ChosenPlaceView']>;
type MaybePlace = ChosenPlace | null | undefined;

const t = texts({ number: (number: string) => `No. ${number}` }, { number: (number) => `Nr. ${number}` });

/** The gateway refuses a longer name, address, entrance or note. */
export const PLACE_TEXT_MAX = 200;
/** The gateway refuses more stops. */
export const STOPS_MAX = 4;

/** The words for a result of the search. The flat, and a house number that the map lacks, are kept because the driver needs them. */
export function chosenPlace({ name, area, unknown_number: number, flat }: Pick<Schemas['PlaceView'], 'name' | 'area' | 'unknown_number'> & { flat?: string | null }): ChosenPlace {
  return { name: name.slice(0, PLACE_TEXT_MAX), address: area, entrance: [number && t().number(number), flat].filter(Boolean).join(', ').slice(0, PLACE_TEXT_MAX) || null };
}

/** The first line of a place. Without one, look for the nearest address. */
export function placeTitle(place: MaybePlace): string | undefined {
  return place?.name || place?.address || undefined;
}

/** The second line: the address and the entrance, but not the note. */
export function placeDetail(place: MaybePlace): string | undefined {
  const address = place?.address === placeTitle(place) ? undefined : place?.address;
  return [address, place?.entrance].filter(Boolean).join(', ') || undefined;
}

/** Both lines as one. */
export function placeLabel(place: MaybePlace): string | undefined {
  const title = placeTitle(place);
  return title && [title, placeDetail(place)].filter(Boolean).join(', ');
}
