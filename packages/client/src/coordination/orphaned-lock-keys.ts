import { Buffer } from 'node:buffer';
import type { Caller } from '../calls/caller.ts';
import { compare } from '../keys/compare.ts';
import { readPage } from '../keys/read-page.ts';
import type { Lease } from '../keys/lease.ts';
import { operation } from '../keys/operation.ts';
import { Transaction } from '../keys/transaction.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { QuorateError } from '../quorate-error.ts';

/**
 * `claimed` is the creation revision of the latest key that a call has claimed. `orphaned` is that of the latest key
 * that a sweep found unclaimed.
 */
type Sweep = { claimed: number; orphaned: number; running?: LinkedSignal };

/** The sweep of each key. The map is indexed by lease, because several clients may use the same lease. */
const sweepsOf = new WeakMap<Lease, Map<string, Sweep>>();

/** The pause doubles after each successful check. The checks span 17 minutes, which outlasts TCP's retransmissions. */
const firstPauseMs = 250;
const checks = 12;

/**
 * Claims for a call the key that was created at `revision`. Returns false if a sweep has already found that key
 * orphaned: the sweep then deletes the key.
 */
export function claimKey(lease: Lease, key: Uint8Array, revision: number): boolean {
  const sweep = sweepsOf.get(lease)?.get(nameOf(key));
  if (sweep === undefined) return true;
  if (revision <= sweep.orphaned) return false;
  sweep.claimed = revision;
  return true;
}

/**
 * Deletes a candidate's key if it appears and no call claims it. A request to create the key had an unknown outcome,
 * and may arrive after its call has left the queue. The orphaned key would then own the lock or election for as long as
 * the lease is renewed.
 *
 * Start the sweep while no call has the key. It ends early if the lease is lost, the client is closed, or another sweep
 * of the key starts.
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
