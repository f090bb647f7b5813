import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import type { Lease } from '../keys/lease.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { cancelled } from '../quorate-error.ts';

/**
 * For each lease and key, the calls that take turns to create the key, in order. The map is indexed by lease, because
 * several clients may use the same lease.
 */
const turnsOf = new WeakMap<Lease, Map<string, Set<LinkedSignal>>>();

/**
 * Waits until no other call is trying to create this key. Resolves to an idempotent function that ends the turn.
 *
 * All calls with the same lease and name need the same key. If two of them sent their requests concurrently and lost
 * the answers, neither would know which call had created the key.
 */
export async function awaitEntryTurn(
  lease: Lease,
  key: Uint8Array,
  signal: AbortSignal,
): Promise<() => void> {
  if (signal.aborted) throw cancelled(signal, 'none');
  const name = Buffer.from(key).toString('latin1');
  const byKey = turnsOf.get(lease) ?? new Map<string, Set<LinkedSignal>>();
  const turns = byKey.get(name) ?? new Set<LinkedSignal>();
  using wake = new LinkedSignal(signal);
  turnsOf.set(lease, byKey.set(name, turns.add(wake)));
  const end = (): void => {
    if (!turns.delete(wake)) return;
    const [first] = turns;
    if (first === undefined) byKey.delete(name);
    else first.abort();
  };
  if (turns.size > 1) await once(wake.signal, 'abort');
  if (!signal.aborted) return end;
  end();
  throw cancelled(signal, 'none');
}
