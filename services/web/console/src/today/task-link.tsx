/** A line of a list on Today, which leads to the page on which it is done. */
import type { JSX } from 'preact';
import { Icon, type IconName } from '../parts/icon';

export interface Task {
  icon: IconName;
  title: string;
  note: string;
  href: string;
}

export function TaskLink({ icon, title, note, href, level }: Task & { level: number }): JSX.Element {
  return (
    <li>
      <a href={href} data-level={level} data-row>
        <Icon name={icon} />
        <span>
          <b>{title}</b>
          <small>{note}</small>
        </span>
        <Icon name="after" />
      </a>
    </li>
  );
}
