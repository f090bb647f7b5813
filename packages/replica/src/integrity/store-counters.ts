import type { Store } from '@quorate/kv';
import type { StoreCounters } from '../peers/peer-call.ts';

const followFromLog = ['revision', 'compactedRevision', 'nextPosition'] as const;

/**
 * Undefined during a snapshot installation or a partly applied entry, when the counters do not match the applied index.
 */
export function countersOf(store: Store): StoreCounters | undefined {
  if (store.isInstalling || store.isWithinEntry) return undefined;
  const { appliedIndex, revision, compactedRevision, nextPosition } = store;
  return { appliedIndex, revision, compactedRevision, nextPosition };
}

/**
 * Whether `store` has a lower counter than `other`, although it has applied at least as much. The same log cannot have
 * produced both.
 */
export function fallsShort(store: StoreCounters | undefined, other: StoreCounters | undefined): boolean {
  if (store === undefined || other === undefined || store.appliedIndex < other.appliedIndex) return false;
  return followFromLog.some((counter) => store[counter] < other[counter]);
}

/** Equal for stores with the same numbers, at whichever applied index. */
export function describeCounters({ revision, compactedRevision, nextPosition }: StoreCounters): string {
  return `revision ${revision}, compacted at ${compactedRevision}, ${nextPosition - 1} records written`;
}
