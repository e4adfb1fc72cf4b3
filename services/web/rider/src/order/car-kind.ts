/** Which picture a product gets. Cities name their products freely, so the seats and usual words in the id decide. */
export type CarKind = 'saloon' | 'van' | 'accessible' | 'premium' | 'electric';

const VAN_SEATS = 6;

export function carKind({ id, seats }: { id: string; seats: number }): CarKind {
  if (/access|wheel|wav|roll|barrier/.test(id)) return 'accessible';
  if (seats >= VAN_SEATS) return 'van';
  if (/black|lux|premium|comfort|business|exec/.test(id)) return 'premium';
  return /green|electr|elektr|^eco$/.test(id) ? 'electric' : 'saloon';
}
