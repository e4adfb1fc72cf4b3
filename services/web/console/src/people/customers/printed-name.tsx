/** A field for a name that files print. It shows the spelling of each format that lacks some of its letters. */
import { useState } from 'preact/hooks';
import { get } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { useTyped } from '../../search/typed';
import { TextField } from './text-field';

export function PrintedNameField({ name, label, value }: { name: string; label: string; value: string | undefined }) {
  const [typed, setTyped] = useState(value ?? '');
  const text = typed.trim().normalize();
  const printed = useTyped(/[^ -~]/.test(text) ? text : undefined, (signal) => get('/v1/operator/printed-name', { query: { text }, signal })).value;
  const hints = [
    printed && printed.pdf !== text && t(`Invoices print “${printed.pdf}”. You can enter a Latin name instead.`, `Auf Rechnungen steht „${printed.pdf}“. Sie können stattdessen einen lateinischen Namen eingeben.`),
    printed && printed.datev !== printed.pdf && t(`The DATEV file has “${printed.datev}”.`, `In der DATEV-Datei steht „${printed.datev}“.`),
  ];
  return <TextField name={name} label={label} value={value} required hint={hints.filter(Boolean).join(' ')} onInput={(event) => setTyped(event.currentTarget.value)} />;
}
