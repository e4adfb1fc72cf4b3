/** A dialog that is open as long as it is shown. */
import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';
import { useModal } from '../../../shared/src/page/modal';
import { Icon } from './icon';
import { t } from '../texts';

export function Dialog({ title, close, children }: { title: string; close: () => void; children: ComponentChildren }) {
  const dialog = useModal();
  const id = useId();
  return (
    <dialog
      ref={dialog}
      class="sheet"
      aria-labelledby={id}
      onClose={close}
      // A click beside the dialog closes it.
      {...{ closedby: 'any' }}
    >
      <div class="sheet-content">
        <header>
          <h2 id={id}>{title}</h2>
          <button class="quiet icon" onClick={() => dialog.current?.close()} aria-label={t().close}>
            <Icon name="close" />
          </button>
        </header>
        {children}
      </div>
    </dialog>
  );
}
