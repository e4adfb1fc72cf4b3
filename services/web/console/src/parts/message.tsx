/** Sends a message to a driver or rider. */
import { post } from '../../../shared/src/gateway/api';
import { t, who } from '../locale/language';
import { Ask, textOf } from './ask';

const PATHS = { driver: '/v1/operator/drivers/{id}/messages', rider: '/v1/operator/riders/{id}/messages' } as const;

interface Props {
  to: keyof typeof PATHS;
  id: string;
  /** The trip that the message is about. */
  trip?: string;
  close: () => void;
}

export function SendMessage({ to, id, trip, close }: Props) {
  const submit = async (fields: FormData) => {
    await post(PATHS[to], { text: textOf(fields, 'text'), ...(trip && { trip }) }, { id });
    return t(`The ${to} receives the message in their app.`, `Der ${who(to)} bekommt die Nachricht in der App.`);
  };
  return (
    <Ask title={t(`Message to the ${to}`, `Nachricht an den ${who(to)}`)} action={t('Send', 'Senden')} submit={submit} close={close}>
      <label>
        {t('Text', 'Text')}
        <textarea name="text" required maxLength={500} rows={4} />
      </label>
    </Ask>
  );
}
