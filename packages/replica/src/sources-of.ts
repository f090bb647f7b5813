import type { Identity } from '@quorate/storage';

/** The clusters whose place this member's has taken, as far as they are known. Null unless it was restored or recovered. */
export function sourcesOf({ origin, restoredFrom }: Partial<Identity> = {}): readonly bigint[] | null {
  return origin === undefined ? (restoredFrom ?? null) : [origin.sourceId, ...origin.replaces];
}
