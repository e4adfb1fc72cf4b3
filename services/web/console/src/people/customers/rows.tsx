/** A list in a form, to which the operator adds rows and from which they remove them. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../../parts/icon';
import { t } from '../../locale/language';

interface Props<T> {
  /** The name of the list in the form. */
  name: string;
  legend: string;
  items: readonly T[];
  max: number;
  /** The text of the button that adds a row. */
  add: string;
  /** The fields of a row. A new one has no item. `field` gives the name of a field in the form. */
  renderRow: (item: T | undefined, field: (name: string) => string) => ComponentChildren;
}

export function Rows<T>({ name, legend, items, max, add, renderRow }: Props<T>) {
  const [rows, setRows] = useState<readonly { key: number; item?: T }[]>(() => items.map((item, key) => ({ key, item })));
  const nextKeyRef = useRef(items.length);
  const list = useRef<HTMLUListElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const countRef = useRef(rows.length);
  // The keyboard continues in a new row, and at the button after a row was removed.
  useLayoutEffect(() => {
    if (rows.length > countRef.current) list.current?.lastElementChild?.querySelector<HTMLElement>('input:not([type="hidden"]), select')?.focus();
    if (rows.length < countRef.current) button.current?.focus();
    countRef.current = rows.length;
  }, [rows.length]);
  return (
    <fieldset class="rows">
      <legend>{legend}</legend>
      <ul ref={list}>
        {rows.map(({ key, item }, at) => (
          <li key={key}>
            <input type="hidden" name={name} value={key} />
            <div>{renderRow(item, (field) => `${name}.${key}.${field}`)}</div>
            <button type="button" class="quiet icon" aria-label={t(`${legend}: remove row ${at + 1}`, `${legend}: Zeile ${at + 1} entfernen`)} onClick={() => setRows(rows.filter((one) => one.key !== key))}>
              <Icon name="close" />
            </button>
          </li>
        ))}
      </ul>
      <button type="button" ref={button} disabled={rows.length >= max} onClick={() => setRows([...rows, { key: nextKeyRef.current++ }])}>
        {add}
      </button>
    </fieldset>
  );
}

/** The fields of each row of a list, in their order. */
export function rowsIn(fields: FormData, name: string): FormData[] {
  return fields.getAll(name).map((key) => {
    const prefix = `${name}.${String(key)}.`;
    const row = new FormData();
    fields.forEach((value, field) => field.startsWith(prefix) && row.append(field.slice(prefix.length), value));
    return row;
  });
}
