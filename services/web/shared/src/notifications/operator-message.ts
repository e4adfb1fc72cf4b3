/** Which messages an app shows as those of an operator, and under which sender. */
import type { Schemas } from '../gateway/api';
import { texts } from '../locale/texts';

type Message = Schemas['MessageView'];

const t = texts(
  { office: 'Message from the office', fleet: (name: string) => `Message from ${name}` },
  { office: 'Nachricht der Zentrale', fleet: (name) => `Nachricht von ${name}` },
);

/** What a rider or driver writes has a text, too. Only the trip's conversation shows it, under their name. */
export const isFromOperator = (message: Message) => message.kind === 'OPERATOR_MESSAGE';

export const senderHeading = ({ fleet_name: fleet }: Message) => (fleet ? t().fleet(fleet) : t().office);
