/** Makes the app installable, and lets it open without a network. Also offers the installation, where the browser can do it. */
import { effect, signal } from '@preact/signals';
import { catalog, language } from '../locale/texts';
import { tellWorkerSettings } from '../notifications/notifications';

interface InstallPrompt extends Event {
  prompt(): Promise<unknown>;
}

/** Opens the browser's own question. Not all browsers have one. */
export const installPrompt = signal<(() => void) | undefined>(undefined);

addEventListener('beforeinstallprompt', (event) => {
  event.preventDefault();
  installPrompt.value = () => {
    installPrompt.value = undefined;
    void (event as InstallPrompt).prompt();
  };
});

/** Registers the service worker. During development there is none. */
export function registerWorker(): void {
  if (!('serviceWorker' in navigator) || import.meta.env.DEV) return;
  void navigator.serviceWorker.register(`${import.meta.env.BASE_URL}worker.js`);
  effect(() => {
    if (catalog.value ?? language.value) void tellWorkerSettings();
  });
}
