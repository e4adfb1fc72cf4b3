/** A link that calls a rider or driver. The number is visible, for operators who call with another phone. */
import { get } from '../../../shared/src/gateway/api';
import { t, who } from '../locale/language';
import { useLoaded } from './data/load';

interface Props {
  to: 'rider' | 'driver';
  id: string;
  /** The number, if it is known already. */
  phone?: string | null | undefined;
  /** Whether the page says already who it is. */
  isShort?: boolean;
}

export function Call({ to, id, phone, isShort = false }: Props) {
  const loaded = useLoaded(phone ? undefined : id, async (signal) => {
    const person = await (to === 'rider' ? get('/v1/operator/riders/{id}', { id, signal }) : get('/v1/operator/drivers/{id}', { id, signal }));
    return person.phone;
  });
  const number = phone ?? loaded.value;
  if (!number) return null;
  return (
    <a class="button" href={`tel:${number}`}>
      {isShort ? t('Call', 'Anrufen') : t(`Call the ${to}:`, `${who(to)} anrufen:`)} {number}
    </a>
  );
}
