/** A list that the phone keeps for its driver, so that they can deliver it even after their session has ended. */
import { account, remember, remembered, UNSENT } from '../../../shared/src/account/account';

export class UnsentList<T> {
  private readonly prefix: string = `${UNSENT}${account.peek()?.id}.`;

  constructor(private readonly name: 'steps' | 'positions') {}

  read(): T[] {
    return remembered<T[]>(this.name, this.prefix) ?? [];
  }

  write(items: readonly T[]): void {
    remember(this.name, items.length > 0 ? items : undefined, this.prefix);
  }
}

/** Whether any driver has left steps on this phone. */
export function hasUnsentSteps(): boolean {
  return Object.keys(localStorage).some((key) => key.startsWith(UNSENT) && key.endsWith('.steps'));
}
