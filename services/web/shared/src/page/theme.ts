/** Light or dark. By default the setting of the system applies. */
import { effect, signal } from '@preact/signals';

const KEY = 'hexcab.theme';
const system = matchMedia('(prefers-color-scheme: dark)');
const stored = localStorage.getItem(KEY);

export const isDark = signal(stored ? stored === 'dark' : system.matches);

system.addEventListener('change', () => {
  if (!localStorage.getItem(KEY)) isDark.value = system.matches;
});

export function switchTheme(): void {
  isDark.value = !isDark.value;
  localStorage.setItem(KEY, isDark.value ? 'dark' : 'light');
}

effect(() => {
  document.documentElement.dataset['theme'] = isDark.value ? 'dark' : 'light';
});
