import type { Caller } from '../calls/caller.ts';
import { defer } from '../clock.ts';
import { leaveQueue } from './cluster-turn.ts';

/** What an update of a busy key passes on to the client's next update of that key. */
export type Handover = {
  /** The place in the cluster's queue that its commit has reserved, or 0. */
  readonly reservedId: number;
  /** The version of the key that it has written. */
  readonly version: number;
  /** So many further updates reserve no place. */
  readonly pause: number;
};

const pausedUpdates = 16;

/** By the names of the client's queues. An entry lasts for one iteration of the event loop. */
const handoversOf = new WeakMap<Caller, Map<string, Handover>>();

/** Offers it to an update that begins in this iteration of the event loop. Without one, the reserved place is given up. */
export function offerHandover({ root, settings }: Caller, name: string, handover: Handover): void {
  const handovers = handoversOf.get(root) ?? new Map<string, Handover>();
  handoversOf.set(root, handovers.set(name, handover));
  defer(settings.clock, () => {
    if (handovers.get(name) !== handover) return;
    handovers.delete(name);
    // The end of its client session frees the place of a closed client.
    if (handover.reservedId !== 0 && !root.isClosed) leaveQueue(root, handover.reservedId);
  });
}

/** The `pause` of an update in this run. If a reserved place has not helped, the members are older, or other writes take no turns. */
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
