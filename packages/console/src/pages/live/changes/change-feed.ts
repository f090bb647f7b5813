import { signal as state } from '@preact/signals';
import type { Api } from '../../../api/api.ts';
import { ApiError, QuietStreamError } from '../../../api/api-error.ts';
import { numberOf } from '../../../api/json-values.ts';
import { passed } from '../../../api/use-polled.ts';
import { prefixRange, wireRange } from '../../data/store/key-range.ts';
import { typedKey } from '../../data/store/key.ts';
import { changeOf, watch, type WatchResponse } from './change.ts';
import { RecentChanges } from './recent-changes.ts';

/** What somebody watches. */
export type WatchTarget = {
  /** With escapes, as keys are shown. Empty: all keys. */
  readonly prefix: string;
  /** Null: from now on. */
  readonly fromRevision: number | null;
};

/**
 * - `connecting`: the member has not confirmed the watch yet.
 * - `watching`: changes arrive. `resumedFrom` is the revision from which it went on after the connection was lost, or null.
 * - `lost`: the connection was lost, and it tries again.
 * - `paused`: the user has paused it.
 * - `compacted`: the next changes were removed from the history. `oldest` is the first revision that is still there.
 * - `failed`: the member refuses the watch.
 */
export type FeedState =
  | { readonly kind: 'connecting' | 'paused' }
  | { readonly kind: 'watching'; readonly resumedFrom: number | null }
  | { readonly kind: 'lost'; readonly error: Error | null }
  | { readonly kind: 'compacted'; readonly oldest: number }
  | { readonly kind: 'failed'; readonly error: Error };

const limits = { shownMax: 250, keptMax: 10_000 };
/** How often the page is drawn at most, however many changes arrive. */
const drawIntervalMs = 200;
/** After so much work, the browser gets time to draw and to react to the user. */
const workMaxMs = 25;
const retryMinMs = 250;
const retryMaxMs = 5_000;
/** Refusals that another attempt will not change: invalid arguments, no permission, a revision out of range. */
const finalCodes: ReadonlySet<number> = new Set([3, 7, 11, 12]);

/**
 * The changes of keys with a prefix, as they happen.
 *
 * A paused feed has no connection. It goes on after the last change that it has seen, so neither the browser nor the member
 * keeps anything for it meanwhile. The same happens when the connection is lost.
 */
export class ChangeFeed {
  readonly target: WatchTarget;
  readonly recent = new RecentChanges(limits);
  /** The latest revision that the store is known to have reached. */
  readonly storeRevision = state(0);
  readonly #source: Pick<Api, 'stream'>;
  readonly #state = state<FeedState>({ kind: 'connecting' });
  /** Changes when there is something new to draw. */
  readonly #drawn = state(0);
  #isDrawDue = false;
  #running: AbortController | null = null;
  /** The first revision that was not seen. Null before the member has confirmed the first watch. */
  #next: number | null;
  /** Whether the changes that arrive have just happened. Earlier ones have a revision below this. */
  #liveFrom: number | null = null;

  constructor(source: Pick<Api, 'stream'>, target: WatchTarget) {
    this.#source = source;
    this.target = target;
    this.#next = target.fromRevision;
  }

  get state(): FeedState {
    return this.#state.value;
  }

  /** The changes. Components that call this are drawn again when there are new ones, but not for each of them. */
  changes(): RecentChanges {
    void this.#drawn.value;
    return this.recent;
  }

  /** The revision with which the feed goes on, or null if it is not known yet. */
  get nextRevision(): number | null {
    return this.#next;
  }

  /** Starts, or goes on after a pause. */
  start(): void {
    if (this.#running !== null) return;
    this.#running = new AbortController();
    this.#state.value = { kind: 'connecting' };
    void this.#run(this.#running.signal);
  }

  pause(): void {
    this.close();
    this.#state.value = { kind: 'paused' };
  }

  close(): void {
    this.#running?.abort();
    this.#running = null;
  }

  /** Draws the changes soon. */
  draw(): void {
    if (this.#isDrawDue) return;
    this.#isDrawDue = true;
    setTimeout(() => {
      this.#isDrawDue = false;
      this.#drawn.value += 1;
    }, drawIntervalMs);
  }

  async #run(signal: AbortSignal): Promise<void> {
    let retryMs = retryMinMs;
    let wasLost = false;
    while (!signal.aborted) {
      let error: Error | null = null;
      try {
        for await (const response of this.#responses(signal)) {
          // What arrived before a pause comes again after it.
          if (signal.aborted) return;
          if (response.created === true && response.canceled !== true) {
            this.#state.value = { kind: 'watching', resumedFrom: wasLost ? this.#next : null };
            retryMs = retryMinMs;
          }
          if (this.#receive(response)) return;
        }
      } catch (failure) {
        if (signal.aborted) return;
        if (failure instanceof QuietStreamError) {
          wasLost = false;
          continue;
        }
        error = failure as Error;
        if (!(error instanceof ApiError) || finalCodes.has(error.code)) {
          this.#end({ kind: 'failed', error });
          return;
        }
      }
      if (signal.aborted) return;
      wasLost = true;
      this.#state.value = { kind: 'lost', error };
      await passed(retryMs, signal);
      retryMs = Math.min(2 * retryMs, retryMaxMs);
    }
  }

  /** Watches from the next revision on. Leaves the browser time for other work. */
  async *#responses(signal: AbortSignal): AsyncGenerator<WatchResponse> {
    const create_request = {
      ...wireRange(prefixRange(typedKey(this.target.prefix))),
      start_revision: this.#next ?? 0,
      // Tells which lease a deleted key had.
      prev_kv: true,
      // A quiet watch also learns how far it has come, so that it can go on there.
      progress_notify: true,
    };
    let startedMs = performance.now();
    for await (const response of this.#source.stream(watch, { create_request }, signal)) {
      yield response;
      if (performance.now() - startedMs < workMaxMs) continue;
      await passed(0, signal);
      startedMs = performance.now();
    }
  }

  /** Returns whether the watch is over. */
  #receive({ header, events = [], canceled, ...response }: WatchResponse): boolean {
    if (canceled === true) {
      const oldest = numberOf(response.compact_revision);
      const error = new ApiError(reasonOf(response), 7);
      this.#end(oldest > 0 ? { kind: 'compacted', oldest } : { kind: 'failed', error });
      return true;
    }
    const revision = numberOf(header.revision);
    this.storeRevision.value = revision;
    if (response.created === true) {
      this.#liveFrom ??= revision + 1;
      this.#next ??= revision + 1;
      return false;
    }
    const nowMs = Date.now();
    const liveFrom = this.#liveFrom ?? 0;
    this.recent.add(
      events.map((event) => changeOf(event, numberOf(event.kv.mod_revision) < liveFrom ? null : nowMs)),
    );
    const last = events.at(-1);
    // A response can be about changes that are older than its header, and a bookmark older than the start of the watch.
    const reached = last === undefined ? revision : numberOf(last.kv.mod_revision);
    this.#next = Math.max(this.#next ?? 0, reached + 1);
    this.draw();
    return false;
  }

  #end(end: FeedState): void {
    this.close();
    this.#state.value = end;
  }
}

function reasonOf({ cancel_reason }: Pick<WatchResponse, 'cancel_reason'>): string {
  // etcd's reason repeats the status.
  return cancel_reason?.replace(/^rpc error: code = \w+ desc = /, '') ?? 'the member has ended the watch';
}
