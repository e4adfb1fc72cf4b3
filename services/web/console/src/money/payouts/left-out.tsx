/** The drivers who are owed money, but whose account a payout cannot pay. */
import { useState } from 'preact/hooks';
import type { Schemas } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { t, words } from '../../locale/language';
import { DriverName } from '../../parts/name';
import { total } from '../../parts/data/total';

const LEFT_OUT: Record<string, string> = {
  NO_ACCOUNT: t('no bank account on file', 'kein Bankkonto ist hinterlegt'),
  NOT_SEPA: t('their account is outside the SEPA area', 'das Konto liegt außerhalb des SEPA-Raums'),
  ACCOUNT_CHANGED: t('their account was changed recently', 'das Konto wurde vor kurzem ersetzt'),
  PAYER_ADDRESS_MISSING: t(
    'their bank is outside the EEA and needs your address, which is not set',
    'die Bank liegt außerhalb des EWR und verlangt Ihre Adresse, die nicht eingestellt ist',
  ),
};

export function LeftOut({ drivers }: { drivers: readonly Schemas['LeftOutView'][] }) {
  // The names are loaded only if somebody looks at them.
  const [isOpen, setOpen] = useState(false);
  if (drivers.length === 0) return null;
  const sum = total(drivers.map((one) => one.amount));
  return (
    <details class="ids left-out" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {drivers.length === 1 ? t(`1 driver owed ${sum} is excluded`, `1 Fahrer mit ${sum} ist nicht dabei`) : t(`${drivers.length} drivers owed ${sum} are excluded`, `${drivers.length} Fahrer mit ${sum} sind nicht dabei`)}
      </summary>
      <ul class="things">
        {isOpen &&
          drivers.map((one) => (
            <li key={one.driver}>
              <a href={`/console/drivers/${one.driver}`}>
                <DriverName id={one.driver} />
              </a>
              <small>
                {money(one.amount)}: {LEFT_OUT[one.reason] ?? words(one.reason)}
              </small>
            </li>
          ))}
      </ul>
    </details>
  );
}
