import type { Violation } from '../cluster/run-observer.ts';
import { type KeyWrite, putUnit } from '../workload/key-writes.ts';
import type { ToldEvent } from '../workload/watch-record.ts';

/** A change of a key. `by` is the id of the put or increment that made it. A new TTL keeps the value. */
type Change = { readonly revision: number; readonly by: number | 'delete' | 'new-ttl' };

/**
 * Checks the writes of programs that each have their own keys against all changes in the log. Those that succeeded have
 * taken effect in the order of their calls, none has taken effect twice, and none with the outcome `none` at all. A write
 * with an unknown outcome may take effect at any time.
 */
export function checkKeyOrder(writes: readonly KeyWrite[], events: readonly ToldEvent[]): Violation | null {
  const eventsByKey = Map.groupBy(events, ({ key }) => key);
  for (const [key, ofKey] of Map.groupBy(writes, (write) => write.key)) {
    const violation = checkKey(ofKey, changesOf(eventsByKey.get(key) ?? []));
    if (violation !== null) return violation;
  }
  return null;
}

function checkKey(writes: readonly KeyWrite[], changes: readonly Change[]): Violation | null {
  const made = Map.groupBy(changes, ({ by }) => by);
  let reached = { revision: 0, name: 'the start' };
  for (const write of writes) {
    const name = `write ${write.id} (${write.kind}, called at ${Math.round(write.askedMs)} ms)`;
    const own = made.get(write.id) ?? [];
    if (own.length > (write.outcome === 'none' ? 0 : 1)) {
      const revisions = own.map(({ revision }) => revision).join(', ');
      const explanation = `${name} has the outcome ${write.outcome}, and changed ${write.key} at revision ${revisions}`;
      return { property: 'call-outcome', explanation };
    }
    if (write.outcome !== 'done' || write.error !== null) continue;
    const revision = own[0]?.revision ?? earliestRevision(write, changes, reached.revision);
    if (revision === null || revision < reached.revision) {
      const effect = revision === null ? 'at no revision since' : `at revision ${revision}`;
      const explanation = `${reached.name} took effect on ${write.key} at revision ${reached.revision}, but the later ${name} ${effect}`;
      return { property: 'call-order', explanation };
    }
    reached = { revision, name };
  }
  return null;
}

/** When a write that leaves no id can have taken effect at the earliest, preferably from `from` on. Null if it cannot have. */
function earliestRevision(
  { kind, answer }: KeyWrite,
  changes: readonly Change[],
  from: number,
): number | null {
  const next = (wanted: Change['by']): number | null =>
    changes.find(({ revision, by }) => revision > from && by === wanted)?.revision ?? null;
  if (kind === 'delete' || kind === 'delete-range')
    return typeof answer === 'object' ? (answer?.revision ?? null) : null;
  if (kind === 'expire' && answer === true) return next('new-ttl');
  if (kind !== 'expire' && kind !== 'remove') return null;
  const isMissing = (changes.findLast(({ revision }) => revision <= from)?.by ?? 'delete') === 'delete';
  return isMissing ? from : next('delete');
}

function changesOf(events: readonly ToldEvent[]): readonly Change[] {
  let before = 0;
  return events.map(({ revision, type, state }) => {
    const value = type === 'delete' ? 0 : Number.parseInt(state, 10);
    const step = value - before;
    before = value;
    if (type === 'delete') return { revision, by: 'delete' };
    if (step === 0) return { revision, by: 'new-ttl' };
    return { revision, by: value % putUnit === 0 ? value / putUnit : step };
  });
}
