import type { Event } from '@quorate/protocol';
import type { EventRun, Watcher } from './watcher.ts';

/**
 * The notices of a stream, which must be sent in their order.
 *
 * - `created`: a watcher was created. It comes before all other notices about the watcher.
 * - `refused`: a request to create a watcher was refused.
 * - `events`: at least one event, and all events of each revision in it. The watcher has received all events up to
 *   `revision`. For a large revision, `runs` has the same events, split into pages.
 * - `progress`: the watcher, or all watchers of the stream if it is null, have received all events up to `revision`. A
 *   bookmark is an unrequested progress notice. Some watchers may start after its revision.
 * - `cancelled`: the watcher was cancelled on request.
 * - `forbidden`: the watcher was ended, because its user may no longer read its keys.
 * - `login-ended`: the user has to log in again, and all watchers of the stream were ended.
 * - `compacted`: the watcher was ended, because its next events are compacted. Those from `compactedRevision` on are
 *   available.
 */
export type WatchNotice =
  | { readonly type: 'created'; readonly watcher: Watcher; readonly revision: number }
  | { readonly type: 'refused'; readonly reason: WatchRefusal; readonly revision: number }
  | {
      readonly type: 'events';
      readonly watcher: Watcher;
      readonly events: readonly Event[];
      readonly runs?: readonly EventRun[];
      readonly revision: number;
    }
  | {
      readonly type: 'progress';
      readonly watcher: Watcher | null;
      readonly revision: number;
      readonly isBookmark?: boolean;
    }
  | { readonly type: 'cancelled'; readonly watcher: Watcher; readonly revision: number }
  | { readonly type: 'forbidden'; readonly watcher: Watcher; readonly revision: number }
  | { readonly type: 'login-ended' }
  | { readonly type: 'compacted'; readonly watcher: Watcher; readonly compactedRevision: number };

/**
 * Why a watcher was not created.
 *
 * - `negative-revision`: the start revision is less than 0.
 * - `empty-range`: the end of the range is not after its start.
 * - `duplicate-id`: the stream has a watcher with this id.
 * - `forbidden`: the user may not read these keys.
 * - `too-many`: the member has the maximum number of watchers, or no memory left for another long range.
 */
export type WatchRefusal = 'negative-revision' | 'empty-range' | 'duplicate-id' | 'forbidden' | 'too-many';
