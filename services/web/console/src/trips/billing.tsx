/** The facts of a ride on a customer's account: who pays, and what the line on their invoice says. */
import { centreText } from '../../../shared/src/billing/billing';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { may } from '../people/fleets/me';
import { t } from '../locale/language';
import { Skeleton } from '../parts/layout';
import { useLoaded } from '../parts/data/load';
import { Row } from '../parts/row';

export function BillingRows({ billing: { customer: id, cost_centre: centre, fields, voucher, desk } }: { billing: Schemas['BillingView'] }) {
  const { value, problem } = useLoaded(id, (signal) => get('/v1/operator/customers/{id}', { id, signal }));
  const name = value?.title ?? (problem ? t('Customer', 'Kunde') : <Skeleton />);
  return (
    <>
      <Row name={t('Customer', 'Kunde')}>
        {may('payments:read') ? <a href={`/console/customers/${id}`}>{name}</a> : name}
        {voucher && <small>{t('With a voucher', 'Mit einem Gutschein')}</small>}
        {desk && <small>{t('Booked by a desk', 'Von einem Empfang bestellt')}</small>}
      </Row>
      {centre && <Row name={t('Cost centre', 'Kostenstelle')}>{centreText(centre, value?.cost_centres?.find(({ code }) => code === centre)?.title ?? '')}</Row>}
      {fields.map(({ label, value: text }) => (
        <Row key={label} name={label}>
          <span translate={false}>{text}</span>
        </Row>
      ))}
    </>
  );
}
