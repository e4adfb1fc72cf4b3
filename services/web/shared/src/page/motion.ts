/** Whether the person wants a screen without movement. Cars on maps then jump to each new position. */
const setting = matchMedia('(prefers-reduced-motion: reduce)');

export function isCalm(): boolean {
  return setting.matches;
}
