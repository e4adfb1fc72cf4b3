/** The first stop of the Tab key. It leads past the navigation to the page, and on a page with a large map to the map. */
import { t } from '../locale/language';
import './skip-link.css';

function skip(): void {
  const target = document.querySelector<HTMLElement>('.live .maplibregl-canvas') ?? document.querySelector<HTMLElement>('.content');
  target?.focus();
}

export function SkipLink() {
  return (
    <button class="main skip-link" onClick={skip}>
      {t('Skip to content', 'Navigation überspringen')}
    </button>
  );
}
