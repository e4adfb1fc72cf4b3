/** The names of the lines of a price. They are in the city's message files, and the gateway serves them with the city. */
import type { Schemas } from '../gateway/api';
import { language } from '../locale/texts';

/** Other labels are the names that the owner of the fleet gave to tariffs. The lines are undefined until the city has loaded. */
export function lineName(lines: readonly Schemas['PriceLineNames'][] | undefined, label: string): string {
  const names = lines?.find((line) => line.label === label)?.names;
  return names?.[language.value] ?? names?.['en'] ?? label;
}
