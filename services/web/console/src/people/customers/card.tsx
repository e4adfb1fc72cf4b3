/** A card of a customer's page, with the button that opens its dialog. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { may } from '../fleets/me';
import { t } from '../../locale/language';
import { Part } from '../../parts/layout';

interface Props {
  title: string;
  /** The text of the button. */
  action?: string;
  dialog: (close: () => void) => ComponentChildren;
  children: ComponentChildren;
}

export function Card({ title, action = t('Change…', 'Ändern…'), dialog, children }: Props) {
  const [isOpen, setOpen] = useState(false);
  const button = may('payments:write') && (
    <button aria-label={`${title}: ${action}`} onClick={() => setOpen(true)}>
      {action}
    </button>
  );
  return (
    <Part title={title} aside={button}>
      {children}
      {isOpen && dialog(() => setOpen(false))}
    </Part>
  );
}
