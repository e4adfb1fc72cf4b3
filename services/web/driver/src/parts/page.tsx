/** A page without the map, with a way back to it. */
import type { ComponentChildren } from 'preact';
import { texts } from '../../../shared/src/locale/texts';
import { Icon } from './icon';

const t = texts({ back: 'Back' }, { back: 'Zurück' });

export function Page({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <main class="page">
      <header>
        <a class="button icon" href="/drive/" aria-label={t().back}>
          <Icon name="back" />
        </a>
        <h1>{title}</h1>
      </header>
      {children}
    </main>
  );
}
