/** The parts without which a driver can drive a trip. They are loaded when they are first shown, so that the app starts without them. */
import { lazy } from '../../../shared/src/page/lazy';

export const Block = lazy(async () => (await import('../../../shared/src/trip/block')).Block);
export const ChangeDestination = lazy(async () => (await import('./destination')).ChangeDestination);
export const Conversation = lazy(async () => (await import('../../../shared/src/trip/conversation')).Conversation);
export const Receipt = lazy(async () => (await import('./receipt')).Receipt);
