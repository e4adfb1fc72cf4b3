/** Keeps the screen on while the driver works. The browser turns this off whenever the page is hidden. */
import { effect, signal } from '@preact/signals';

/** Whether the screen should stay on. */
export const staysAwake = signal(false);
/** Whether the browser keeps it on. Some refuse while the battery is low. */
export const isAwake = signal(false);

const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
  isVisible.value = !document.hidden;
});

effect(() => {
  if (!staysAwake.value || !isVisible.value || !('wakeLock' in navigator)) return;
  let lock: WakeLockSentinel | undefined;
  let isOver = false;
  navigator.wakeLock.request('screen').then(
    (granted) => {
      if (isOver) return void granted.release();
      lock = granted;
      isAwake.value = true;
      granted.addEventListener('release', () => {
        isAwake.value = false;
      });
    },
    () => {
      isAwake.value = false;
    },
  );
  return () => {
    isOver = true;
    void lock?.release();
  };
});
