/**
 * The cell whose services this page calls. Cities can be in different cells, and each has its own trips, cards and messages.
 *
 * A page keeps its cell. For a city of another one it loads again, so that it mixes no data of two cells.
 */

/** Each app has its own cell. */
const KEY = `hexcab.cell.${location.pathname.split('/')[1]}`;
/** The cell that an installation has before it gets a second one. */
const DEFAULT = 'default';

/** A new tab begins in the cell that was used last. After that, tabs can differ. */
const cell = sessionStorage.getItem(KEY) ?? localStorage.getItem(KEY) ?? '';
sessionStorage.setItem(KEY, cell);

interface CityInCell {
  cell?: string | null;
}

/** The path for the page's cell or the named one: of a call, or of a link that the gateway has made. */
export const inCell = (path: string, name = cell) => (name ? `/cells/${name}${path}` : path);

/** While an installation gets its second cell, only some gateways name the first one. That must not load the page again and again. */
export const isInCell = (city: CityInCell) => (city.cell ? city.cell === cell : !cell || cell === DEFAULT);

/** The city to show if nothing speaks for another one. */
export function firstCity<City extends CityInCell>(all: readonly City[] | undefined): City | undefined {
  return all?.find(isInCell) ?? all?.[0];
}

/** Returns the city if it is in the page's cell. Otherwise the page loads again, in the cell of the city. */
export function enter<City extends CityInCell>(city: City | undefined): City | undefined {
  if (!city || isInCell(city)) return city;
  for (const storage of [sessionStorage, localStorage]) storage.setItem(KEY, city.cell ?? '');
  location.reload();
  return undefined;
}
