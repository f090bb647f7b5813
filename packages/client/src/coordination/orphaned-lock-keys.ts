import { Buffer } from 'node:buffer';
import type { Caller } from '../calls/caller.ts';
import { compare } from '../keys/compare.ts';
import { readPage } from '../keys/read-page.ts';
import type { Lease } from '../keys/lease.ts';
import { operation } from '../keys/operation.ts';
import { Transaction } from '../keys/transaction.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { QuorateError } from '../quorate-error.ts';

/** The creation revisions of the latest key that a call has claimed, and of the latest that was found without a call. */
type Sweep = { claimed: number; orphaned: number; running?: LinkedSignal };

/** The sweeps of each key. They belong to the lease, because several clients may use it. */
const sweepsOf = new WeakMap<Lease, Map<string, Sweep>>();

/** The pause doubles with each check that succeeds. Together they last 17 minutes, longer than TCP retransmits. */
const firstPauseMs = 250;
const checks = 12;

/** Claims the key that was created at this revision for a call. Returns false if a sweep was first, and deletes it. */
export function claimKey(lease: Lease, key: Uint8Array, revision: number): boolean {
  const sweep = sweepsOf.get(lease)?.get(nameOf(key));
  if (sweep === undefined) return true;
  if (revision <= sweep.orphaned) return false;
  sweep.claimed = revision;
  return true;
}

/**
 * Deletes a key of a queue if it appears without a call that claims it. A request to create it had an unknown outcome, and may
 * arrive after its call has left the queue. The key would then own the name for as long as the lease is renewed.
 *
 * Begin while no call has the key. Ends early with the lease, with the client, or with the next sweep of the key.
 */
export async function sweepOrphanedKey(caller: Caller, lease: Lease, key: Uint8Array): Promise<void> {
  const sweeps = sweepsOf.get(lease) ?? new Map<string, Sweep>();
  const sweep = sweeps.get(nameOf(key)) ?? { claimed: 0, orphaned: 0 };
  sweepsOf.set(lease, sweeps.set(nameOf(key), sweep));
  using running = new LinkedSignal(lease.lost);
  const { signal } = running;
  sweep.running?.abort();
  sweep.running = running;
  for (let done = 0; done < checks; ) {
    if (signal.aborted || caller.isClosed) return;
    await caller.sender.pauses.wait(firstPauseMs * 2 ** done, signal);
    try {
      const [entry] = (await readPage(caller, { key }, { signal })).items;
      if (entry?.lease === lease.id && entry.createRevision > sweep.claimed) {
        sweep.orphaned = Math.max(sweep.orphaned, entry.createRevision);
        const isSame = compare(key, 'createRevision', '=', entry.createRevision);
        await new Transaction(caller).if(isSame).then(operation.delete(key)).commit({ signal });
      }
      done += 1;
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      if (error.code === 'permission-denied') return;
    }
  }
  if (!signal.aborted) sweeps.delete(nameOf(key));
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key).toString('latin1');
}
