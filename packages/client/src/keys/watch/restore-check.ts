import { kvService, RangeRequest } from '@quorate/protocol';
import type { Caller } from '../../calls/caller.ts';
import { QuorateError } from '../../quorate-error.ts';
import type { ClusterRevision, Watcher } from './watcher.ts';

/**
 * Finds the watchers of a stream whose revisions belong to another timeline, because the cluster was restored from a
 * backup or bootstrapped anew. Such a watcher would wait for a revision that now means something else, and miss all
 * changes before that revision.
 *
 * A different cluster id or `ClusterGuard` generation proves a new timeline. On a server without history ids, the only
 * sign may be a lower revision. That is no proof, because the member may be lagging. A linearizable read then decides,
 * and one read serves many watchers.
 */
export class RestoreCheck {
  readonly #caller: Caller;
  readonly #endpoint: string;
  readonly #signal: AbortSignal;
  /** The watchers of another timeline. They get no events. */
  readonly #foreign = new Set<Watcher>();
  /** The watchers that may be of another timeline, and wait for the read that decides. */
  readonly #suspects = new Set<Watcher>();
  #isReading = false;

  /** `signal` is aborted when the stream has ended. */
  constructor(caller: Caller, endpoint: string, signal: AbortSignal) {
    this.#caller = caller;
    this.#endpoint = endpoint;
    this.#signal = signal;
  }

  /** Called when a member has created the watcher. `now` is that member's cluster and revision. */
  created(watcher: Watcher, now: ClusterRevision): void {
    const { seen } = watcher;
    const isOtherTimeline = seen.clusterId !== now.clusterId || seen.generation !== now.generation;
    if (seen.clusterId !== 0n && now.clusterId !== 0n && isOtherTimeline) {
      if (watcher.next > now.revision) {
        this.#fail(watcher);
        return;
      }
      this.#foreign.add(watcher);
    } else if (now.revision >= seen.revision) {
      Object.assign(seen, now);
      return;
    }
    this.#suspects.add(watcher);
    if (!this.#isReading) void this.#readAll();
  }

  /** Whether the watcher may receive a response with this revision. Fails a watcher of another timeline. */
  admits(watcher: Watcher, revision: number): boolean {
    if (this.#foreign.has(watcher)) {
      this.#fail(watcher);
      return false;
    }
    watcher.seen.revision = Math.max(watcher.seen.revision, revision);
    return true;
  }

  isForeign(watcher: Watcher): boolean {
    return this.#foreign.has(watcher);
  }

  forget(watcher: Watcher): void {
    this.#foreign.delete(watcher);
    this.#suspects.delete(watcher);
  }

  async #readAll(): Promise<void> {
    this.#isReading = true;
    let failures = 0;
    while (this.#suspects.size > 0 && !this.#signal.aborted && !this.#caller.isClosed) {
      failures = (await this.#read()) ? 0 : failures + 1;
      if (failures > 0) await this.#caller.sender.pauses.before(failures, this.#signal);
    }
    this.#isReading = false;
  }

  /** Makes one linearizable read, which decides about some or all suspects. Resolves to false if it must be retried. */
  async #read(): Promise<boolean> {
    const foreign = [...this.#suspects].filter((watcher) => this.#foreign.has(watcher));
    const watchers = foreign.length > 0 ? foreign : [...this.#suspects];
    // Record the watchers' revisions first: what they see during the read may be newer than the read's answer.
    const seen = new Map(watchers.map((watcher) => [watcher, watcher.seen.revision]));
    const latest = watchers.reduce((best, watcher) => (watcher.next > best.next ? watcher : best));
    const revision = foreign.length > 0 ? latest.next : 0;
    // Read a watched key, because a user who may watch a key may also read it.
    const request = RangeRequest.create({ key: latest.request.key, revision, countOnly: true });
    let current = 0;
    try {
      const { header } = await this.#caller.read(kvService.methods.range, request, { signal: this.#signal });
      current = header?.revision ?? 0;
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      if (error.code === 'compacted') {
        // The restore has raised the revision, so the member ends these watchers with `compacted`.
        for (const watcher of watchers) this.#suspects.delete(watcher);
        return true;
      }
      if (error.code !== 'future-revision') return false;
    }
    for (const [watcher, before] of seen) {
      if (this.#suspects.delete(watcher) && (foreign.length > 0 || current < before)) this.#fail(watcher);
    }
    return true;
  }

  #fail(watcher: Watcher): void {
    if (this.#signal.aborted) return;
    const message = `the cluster was restored or replaced since the watch saw revision ${watcher.seen.revision}`;
    watcher.fail(new QuorateError('cluster-restored', message, { endpoint: this.#endpoint }));
  }
}

/**
 * Whether a watch has ended because it cannot deliver all changes. The caller should read the keys again, and start a
 * new watch.
 */
export function hasMissedChanges(error: unknown): boolean {
  return error instanceof QuorateError && (error.code === 'compacted' || error.code === 'cluster-restored');
}
