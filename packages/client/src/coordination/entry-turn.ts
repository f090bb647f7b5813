import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import type { Lease } from '../keys/lease.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { cancelled } from '../quorate-error.ts';

/** The turns for each key, in order. They belong to the lease, because several clients may use it. */
const turnsOf = new WeakMap<Lease, Map<string, Set<LinkedSignal>>>();

/**
 * Waits until no other call tries to create this key, and returns the idempotent function that ends the turn. All calls with one
 * lease and name need the same key. If two sent their requests together and lost the answers, neither would know whose it is.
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
