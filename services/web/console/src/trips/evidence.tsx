/** What the car's positions show about a fee or a price. */
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { distance, duration, money } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import { Waiting } from '../parts/layout';
import { Row } from '../parts/row';

type Evidence = Schemas['EvidenceView'];

const FINDINGS: Record<string, string> = {
  NO_POSITIONS: t('The phone sent too little GPS data', 'Das Telefon hat zu wenige GPS-Daten gesendet'),
  APPROACHED: t('The car was en route to the pickup', 'Der Wagen war auf der Anfahrt'),
  DID_NOT_APPROACH: t('The car did not approach the pickup', 'Der Wagen kam nicht näher'),
  WAITED: t('The car waited at the pickup', 'Der Wagen hat am Abholort gewartet'),
  DID_NOT_WAIT: t('The car did not stay at the pickup', 'Der Wagen ist nicht am Abholort geblieben'),
  MEASURED: t('The ride was measured', 'Die Fahrt wurde gemessen'),
  ESTIMATED: t('Part of the distance is estimated', 'Ein Teil der Strecke ist geschätzt'),
  ENDED_FAR: t('The ride ended far from its destination', 'Die Fahrt endete weit vom Ziel entfernt'),
};

/** Rows of a list of facts. */
export function EvidenceRows({ evidence, hasRidden }: { evidence: Evidence; hasRidden: boolean }) {
  const fromTarget = hasRidden ? t('Distance to the destination', 'Abstand zum Ziel') : t('Distance to the pickup', 'Abstand zum Abholort');
  const rows: [name: string, value: string | false | null][] = [
    [t('GPS points', 'GPS-Punkte'), FINDINGS[evidence.finding] ?? evidence.finding],
    [t('Driven', 'Gefahren'), evidence.driven_m > 0 && distance(evidence.driven_m)],
    [t('Estimated along the streets', 'Entlang der Straßen geschätzt'), evidence.estimated_m > 0 && distance(evidence.estimated_m)],
    [t('Without GPS', 'Ohne GPS'), evidence.missing_s > 0 && duration(evidence.missing_s * 1000)],
    [fromTarget, evidence.distance_m !== null && distance(evidence.distance_m)],
    [t('At the pickup', 'Am Abholort'), evidence.waited_s > 0 && duration(evidence.waited_s * 1000)],
    [t('Away from the pickup', 'Nicht am Abholort'), evidence.away_s > 0 && duration(evidence.away_s * 1000)],
    [t('Spoofed locations', 'Gefälschte Positionen'), evidence.faked_positions > 0 && String(evidence.faked_positions)],
    [t('Waived', 'Erlassen'), evidence.waived && money(evidence.waived)],
    [t('Fee', 'Gebühr'), evidence.is_overruled && t('Charged by an operator', 'Von der Zentrale berechnet')],
  ];
  return <>{rows.map(([name, value]) => value && <Row key={name} name={name}>{value}</Row>)}</>;
}

/** The evidence about a driver who is at the pickup now. */
export function NoShowEvidence({ trip }: { trip: string }) {
  const loaded = useLoaded(trip, (signal) => get('/v1/operator/trips/{id}/no-show', { id: trip, signal }));
  if (!loaded.value) return <Waiting problem={loaded.problem} reload={loaded.reload} />;
  const { evidence } = loaded.value;
  return <dl class="facts">{evidence && <EvidenceRows evidence={evidence} hasRidden={false} />}</dl>;
}
