/** A page without a map, with a way back. */
import type { ComponentChildren } from 'preact';
import { Icon } from './icon';
import { t } from '../texts';

export function PageFrame({ title, back, children }: { title: string; back: string; children: ComponentChildren }) {
  return (
    <main class="page">
      <header>
        <a class="button quiet icon" href={back} aria-label={t().back}>
          <Icon name="back" />
        </a>
        <h1>{title}</h1>
      </header>
      {children}
    </main>
  );
}
