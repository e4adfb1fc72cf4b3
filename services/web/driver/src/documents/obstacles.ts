/** Why the driver may not go online, in their language. The gateway's own texts are English. */
import { texts } from '../../../shared/src/locale/texts';

interface Obstacle {
  reason: string;
  detail: string;
}

const t = texts(
  {
    DRIVER_NOT_APPLIED: 'You have not applied yet.',
    DRIVER_NOT_APPROVED: 'Your application is awaiting approval.',
    suspended: (reason: string) => `You are suspended: ${reason}`,
    VEHICLE_MISSING: 'You have no vehicle.',
    VEHICLE_NOT_APPROVED: 'Your vehicle is awaiting approval.',
    VEHICLE_TAKEN: 'Another driver has gone online with your vehicle. If you have it, go online again.',
    VEHICLE_ON_TRIP: 'Another driver is on a trip with your vehicle. Go online after that trip, or choose another vehicle.',
    missing: (document: string) => `Missing: ${document}`,
    waits: (document: string) => `Awaiting approval: ${document}`,
    expired: (document: string) => `Expired: ${document}`,
    driving_licence: 'Driving licence',
    insurance: 'Insurance',
  },
  {
    DRIVER_NOT_APPLIED: 'Sie haben sich noch nicht beworben.',
    DRIVER_NOT_APPROVED: 'Ihre Bewerbung wird noch geprüft.',
    suspended: (reason) => `Sie sind gesperrt: ${reason}`,
    VEHICLE_MISSING: 'Sie haben kein Fahrzeug.',
    VEHICLE_NOT_APPROVED: 'Ihr Fahrzeug wird noch geprüft.',
    VEHICLE_TAKEN: 'Jemand anders ist mit Ihrem Fahrzeug online gegangen. Wenn Sie es haben, gehen Sie wieder online.',
    VEHICLE_ON_TRIP: 'Jemand anders ist mit Ihrem Fahrzeug auf einer Fahrt. Gehen Sie danach online, oder wählen Sie ein anderes Fahrzeug.',
    missing: (document) => `Es fehlt: ${document}`,
    waits: (document) => `Wird noch geprüft: ${document}`,
    expired: (document) => `Abgelaufen: ${document}`,
    driving_licence: 'Führerschein',
    insurance: 'Versicherung',
  },
);

/** The name of a kind of document. Operators can require further ones. */
export function documentName(kind: string): string {
  if (kind === 'driving_licence' || kind === 'insurance') return t()[kind];
  const words = kind.replaceAll('_', ' ');
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** The document that an obstacle is about: `the driving_licence is missing; submit it`. */
export function missingDocument({ reason, detail }: Obstacle): string | undefined {
  if (!reason.startsWith('DOCUMENT_')) return undefined;
  return /^the (.+?) (?:is missing|waits|expired)/.exec(detail)?.[1]?.replaceAll(' ', '_');
}

/** Whether another driver has the vehicle. Nothing is wrong with the papers then. */
export function isVehicleInUse({ reason }: Obstacle): boolean {
  return reason === 'VEHICLE_TAKEN' || reason === 'VEHICLE_ON_TRIP';
}

export function obstacleText(obstacle: Obstacle): string {
  const { reason, detail } = obstacle;
  const document = documentName(missingDocument(obstacle) ?? '');
  switch (reason) {
    case 'DRIVER_NOT_APPLIED':
    case 'DRIVER_NOT_APPROVED':
    case 'VEHICLE_MISSING':
    case 'VEHICLE_NOT_APPROVED':
    case 'VEHICLE_TAKEN':
    case 'VEHICLE_ON_TRIP':
      return t()[reason];
    case 'DRIVER_SUSPENDED':
      return t().suspended(detail.replace(/^you are suspended: /, ''));
    case 'DOCUMENT_MISSING':
      return t().missing(document);
    case 'DOCUMENT_NOT_APPROVED':
      return t().waits(document);
    case 'DOCUMENT_EXPIRED':
      return t().expired(document);
    default:
      return detail;
  }
}
