import type { Caller } from '../calls/caller.ts';
import { defer } from '../clock.ts';
import { leaveQueue } from './cluster-turn.ts';

/** What an update of a busy key passes on to the client's next update of that key. */
export type Handover = {
  /** The id of the place in the cluster's queue that the update's commit has reserved, or 0. */
  readonly reservedId: number;
  /** The key's version after the update. */
  readonly version: number;
  /** The number of further updates that must not reserve a place. */
  readonly pause: number;
};

const pausedUpdates = 16;

/** Each client's handovers, keyed by local queue name. A handover lasts for one iteration of the event loop. */
const handoversOf = new WeakMap<Caller, Map<string, Handover>>();

/**
 * Offers the handover to an update that begins in this iteration of the event loop. If no update takes it, the reserved
 * place is released.
 */
export function offerHandover({ root, settings }: Caller, name: string, handover: Handover): void {
  const handovers = handoversOf.get(root) ?? new Map<string, Handover>();
  handoversOf.set(root, handovers.set(name, handover));
  defer(settings.clock, () => {
    if (handovers.get(name) !== handover) return;
    handovers.delete(name);
    // A closed client's place is released when its client session ends.
    if (handover.reservedId !== 0 && !root.isClosed) leaveQueue(root, handover.reservedId);
  });
}

/**
 * Computes `Handover.pause`. If an update needs a second run despite its reserved place, reservations do not help,
 * because plain writes change the key. Reservations then pause.
 */
export function pauseOf(previous: Handover | undefined, run: number): number {
  if (previous === undefined) return 0;
  return previous.reservedId !== 0 && run > 1 ? pausedUpdates : Math.max(0, previous.pause - 1);
}

export function takeHandover({ root }: Caller, name: string): Handover | undefined {
  const handovers = handoversOf.get(root);
  const handover = handovers?.get(name);
  handovers?.delete(name);
  return handover;
}
