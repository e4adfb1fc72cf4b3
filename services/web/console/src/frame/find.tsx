/** The button in the header that opens the search. */
import { Icon } from '../parts/icon';
import { t } from '../locale/language';
import { dialog } from '../search/dialog';

export function openSearch(): void {
  dialog.value = 'search';
}

export function Find() {
  return (
    <button class="find" aria-label={t('Search', 'Suchen')} aria-haspopup="dialog" aria-keyshortcuts="/ Control+K Meta+K" onClick={openSearch}>
      <Icon name="search" />
      <span>{t('Search', 'Suchen')}</span>
      <kbd aria-hidden="true">/</kbd>
    </button>
  );
}
