/** The company's money since its first ride, from the ledger. */
import { get } from '../../../shared/src/gateway/api';
import { money } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { Part, Waiting } from '../parts/layout';
import { usePolled } from '../parts/data/load';
import { Row } from '../parts/row';
import { positionsOf, type Group, type Position } from './accounts';

/** The balance reads all accounts, also those of riders whom it leaves out. */
const RELOAD_MS = 30_000;

const GROUPS: readonly (readonly [Group, string])[] = [
  ['earned', t('Income', 'Erträge')],
  ['spent', t('Expenses', 'Aufwand')],
  ['has', t('Assets', 'Guthaben und Forderungen')],
  ['owes', t('Liabilities', 'Verbindlichkeiten')],
];

const loadBalance = (signal: AbortSignal) => get('/v1/operator/balance', { query: { without_settled: 'true' }, signal });

export function Money() {
  const { value, problem, reload } = usePolled('', loadBalance, RELOAD_MS);
  const accounts = value?.accounts ?? [];
  const currencies = [...new Set(accounts.flatMap(({ posted }) => (posted ? [posted.currency] : [])))];
  return (
    <Part title={t('Ledger since the first ride', 'Konten seit der ersten Fahrt')}>
      {(!value || problem) && <Waiting problem={problem} reload={reload} />}
      {value && currencies.length === 0 && <p class="hint">{t('No ledger entries yet.', 'Noch ist nichts gebucht.')}</p>}
      {currencies.map((currency) => (
        <Books key={currency} currency={currency} positions={positionsOf(accounts, currency)} />
      ))}
    </Part>
  );
}

function Books({ currency, positions }: { currency: string; positions: readonly Position[] }) {
  const of = (group: Group) => positions.filter((position) => position.group === group);
  const sum = (group: Group) => of(group).reduce((all, position) => all + position.amount_minor, 0);
  const text = (amount_minor: number) => money({ amount_minor, currency });
  const missing = sum('earned') + sum('owes') - sum('spent') - sum('has');
  const difference = text(Math.abs(missing));
  return (
    <>
      <div class="books">
        {GROUPS.map(([group, title]) => (
          <div key={group}>
            <h3>
              {title} <b>{text(sum(group))}</b>
            </h3>
            <dl class="facts">
              {of(group).map(({ name, amount_minor }) => (
                <Row key={name} name={name}>
                  {text(amount_minor)}
                </Row>
              ))}
            </dl>
          </div>
        ))}
      </div>
      {missing === 0 ? (
        <p class="hint mark" data-kind="good">
          {t('The books are balanced.', 'Die Bücher sind ausgeglichen.')}
        </p>
      ) : (
        <p role="alert">{t(`The books are off by ${difference}. Ask an engineer to run hexcab verify.`, `Die Bücher weichen um ${difference} ab. Bitten Sie die Technik, hexcab verify zu starten.`)}</p>
      )}
    </>
  );
}
