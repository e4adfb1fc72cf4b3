/** A wide table that scrolls, also with the keyboard. */
import type { ComponentChildren } from 'preact';

export function Scrolls({ label, children }: { label: string; children: ComponentChildren }) {
  return (
    // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- Without the focus, the keyboard cannot scroll it.
    <div class="scrolls" tabIndex={0} role="region" aria-label={label}>
      {children}
    </div>
  );
}
