import type { Identity } from '@quorate/storage';

/**
 * The ids of the clusters that this member's cluster has replaced, as far as they are known. Null unless it was
 * restored or recovered.
 */
export function sourcesOf({ origin, restoredFrom }: Partial<Identity> = {}): readonly bigint[] | null {
  return origin === undefined ? (restoredFrom ?? null) : [origin.sourceId, ...origin.replaces];
}

/** Whether the directory began with a restored state, which is in no entry of its log. A recovery has no start revision. */
export function hasRestoredState({ origin, restoredFrom, joinedAt }: Partial<Identity> = {}): boolean {
  return joinedAt === undefined && (restoredFrom !== undefined || (origin?.startRevision ?? 0) > 0);
}
