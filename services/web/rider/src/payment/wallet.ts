/** The rider's cards and debts, and how they pay for the next trip. */
import { computed, signal } from '@preact/signals';
import { remember, remembered } from '../../../shared/src/account/account';
import { get, post, remove, type Schemas } from '../../../shared/src/gateway/api';
import { cities, type City } from '../../../shared/src/gateway/cities';

export type Card = Schemas['CardView'];
export type InCar = 'CASH' | 'TERMINAL';
type Money = Schemas['MoneyView'];

export const cards = signal<readonly Card[] | undefined>(undefined);
export const debts = signal<readonly Money[]>([]);

const CASH = 'cash';
const TERMINAL = 'terminal';
const wantsInCar = signal<InCar | undefined>(remembered(CASH) ? 'CASH' : remembered(TERMINAL) ? 'TERMINAL' : undefined);

/** A fleet without a payment processor has no cards, and therefore no tips in the app. */
export const takesCards = computed(() => !!cities.value?.some((city) => city.cards));

export const defaultCard = computed(() => cards.value?.find((card) => card.is_default) ?? cards.value?.[0]);

/** The ways to pay in the car that a city has. */
export function waysInCar(city: City): InCar[] {
  return [...(city.cash ? ['CASH' as const] : []), ...(city.terminal ? ['TERMINAL' as const] : [])];
}

/** How the rider pays in the car. Otherwise their card in the app pays. */
export function paysInCar(city: City): InCar | undefined {
  const ways = waysInCar(city);
  return ways.find((way) => way === wantsInCar.value) ?? (city.cards ? undefined : ways[0]);
}

export function chooseInCar(way: InCar | undefined): void {
  wantsInCar.value = way;
  remember(CASH, way === 'CASH');
  remember(TERMINAL, way === 'TERMINAL');
}

export async function loadWallet(): Promise<void> {
  const [known, owed] = await Promise.all([get('/v1/cards'), get('/v1/debts')]);
  cards.value = known.cards;
  debts.value = owed.debts;
}

/** Opens the processor's page. Afterwards the rider is back at this path. */
export async function addCard(path: string): Promise<void> {
  const { url } = await post('/v1/cards', { return_url: location.origin + path });
  location.assign(url);
}

export async function payDebt(currency: string): Promise<void> {
  const { url } = await post('/v1/debts/pay', { currency, return_url: `${location.origin}/ride/payment` });
  location.assign(url);
}

export async function makeDefault(card: Card): Promise<void> {
  await post('/v1/cards/{id}/default', undefined, { id: card.id });
  await loadWallet();
}

export async function removeCard(card: Card): Promise<void> {
  await remove('/v1/cards/{id}', { id: card.id });
  await loadWallet();
}

/** `Visa •••• 4242`. The digits stay beside their dots. */
export function cardName({ brand, last4 }: Card): string {
  return `${brand.charAt(0).toUpperCase()}${brand.slice(1)} ••••\u00a0${last4}`;
}
