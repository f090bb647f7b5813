import type { MonotonicMs } from '@quorate/raft';
import type { OwnChain } from './chain-finder.ts';
import type { EncodedSegment } from './uploader.ts';

/** What a member does for the backup. A new term begins with `following` or `searching`. */
export type Role =
  /** It does not lead, and has not since `ledMs`. */
  | { readonly name: 'following'; readonly term: null; readonly ledMs: MonotonicMs }
  /** It leads, and has yet to learn how far earlier leaders have come. */
  | { readonly name: 'searching'; readonly term: number }
  /** It leads, and continues its chain or begins one. */
  | {
      readonly name: 'shipping';
      readonly term: number;
      isSnapshotDue: boolean;
      /** The last entry of the newest snapshot. The segments must reach it even if they have no write. */
      dueThrough: number;
    };

/** What a member knows of its chain. It outlasts a term. */
export type ChainState = {
  /** Since when the chain's end cannot be restored, because no snapshot leads to it. Null if it can. */
  unrestorableSinceMs: MonotonicMs | null;
  /** The last chain that is known to have an object. A new chain replaces this chain. */
  stored: OwnChain | null;
} & (
  | /** None was found yet, or it was given up. */
  { readonly name: 'none' }
  /** A retry uploads `unsent` again, so that a lost answer leaves no second object. */
  | { readonly name: 'open'; readonly chain: OwnChain; unsent: EncodedSegment | null }
);

export function shipping(term: number): Role {
  return { name: 'shipping', term, isSnapshotDue: false, dueThrough: 0 };
}
