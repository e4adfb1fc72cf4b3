/** A field for one line of text. */
import type { InputHTMLAttributes } from 'preact';

type Props = Pick<InputHTMLAttributes<HTMLInputElement>, 'onInput' | 'maxLength' | 'required' | 'placeholder' | 'pattern' | 'title'> & {
  name: string;
  label: string;
  value?: string | undefined;
  hint?: string;
  isEmail?: boolean;
};

export function TextField({ label, value = '', hint, isEmail = false, ...more }: Props) {
  const all = { maxLength: 100, autocomplete: 'off', defaultValue: value, ...more };
  return (
    <label>
      {label}
      {isEmail ? <input type="email" {...all} /> : <input {...all} />}
      {hint && <small class="hint">{hint}</small>}
    </label>
  );
}
