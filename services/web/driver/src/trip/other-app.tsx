/** Opens another navigation app. The first time, it says what that does to the driver's position. */
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { remember, remembered } from '../../../shared/src/account/account';
import type { Place } from '../../../shared/src/gateway/cities';
import { texts } from '../../../shared/src/locale/texts';
import { useModal } from '../../../shared/src/page/modal';
import { directions } from './navigation';

const t = texts(
  {
    title: 'Another app pauses your position',
    effect: 'While another app is in front, this one cannot send your position. Your rider and the office see your car standing still, and you receive no requests.',
    remedy: 'Come back here when you arrive. To keep sending, connect Traccar Client in Settings.',
    stay: 'Stay here',
    open: 'Open the app',
  },
  {
    title: 'Eine andere App pausiert Ihren Standort',
    effect: 'Solange eine andere App im Vordergrund ist, kann diese Ihren Standort nicht senden. Für Fahrgast und Zentrale steht Ihr Wagen still, und Sie bekommen keine Aufträge.',
    remedy: 'Kommen Sie bei der Ankunft hierher zurück. Um weiter zu senden, verbinden Sie in den Einstellungen Traccar Client.',
    stay: 'Hier bleiben',
    open: 'App öffnen',
  },
);

const KEY = 'told-other-app';
const isTold = signal(!!remembered(KEY));

interface Props {
  to: Place;
  look: string;
  label?: string | undefined;
  opened?: () => void;
  children: ComponentChildren;
}

export function OtherAppLink({ to, look, label, opened, children }: Props): JSX.Element {
  const [isExplained, setExplained] = useState(false);
  const open = (event: Event): void => {
    if (isTold.value) return opened?.();
    event.preventDefault();
    setExplained(true);
    isTold.value = true;
    remember(KEY, true);
  };
  return (
    <>
      <a class={look} href={directions(to)} aria-label={label} onClick={open}>
        {children}
      </a>
      {isExplained && <Explanation href={directions(to)} opened={opened} close={() => setExplained(false)} />}
    </>
  );
}

function Explanation({ href, opened, close }: { href: string; opened: (() => void) | undefined; close: () => void }): JSX.Element {
  const dialog = useModal();
  const open = (): void => {
    opened?.();
    // The event `close` comes later, so the link is still on the page when the browser follows it.
    dialog.current?.close();
  };
  return (
    <dialog class="confirm explanation" ref={dialog} aria-labelledby="other-app" onClose={close}>
      <h2 id="other-app">{t().title}</h2>
      <p>{t().effect}</p>
      <p class="hint">{t().remedy}</p>
      <div class="buttons">
        <button type="button" onClick={close}>
          {t().stay}
        </button>
        <a class="button main" href={href} onClick={open}>
          {t().open}
        </a>
      </div>
    </dialog>
  );
}
