/** The names of what riders can ask for, such as a child seat. */
import type { City } from '../gateway/cities';
import { language } from '../locale/texts';

/** The city names its needs in some languages. */
export const needName = ({ id, names }: City['needs'][number]) => names[language.value] ?? names['en'] ?? Object.values(names)[0] ?? id;
