import type { WatchCreateRequest } from '@quorate/protocol';
import type { Caller } from '../../calls/caller.ts';
import { defer } from '../../clock.ts';
import { WatchGroup } from './watch-group.ts';
import { type ClusterRevision, Watcher, type WatcherGroup, type WatcherOwner } from './watcher.ts';

/** The most streams for watches. Members and proxies limit the streams of a connection, and calls need some, too. */
const groupsMax = 64;
/** The number of watchers on a stream at which the pool opens another stream, to another endpoint. */
const groupSize = 2_048;
/** The most bytes that the queues of all watchers may hold together. */
const queuedMaxBytes = 64 * 1024 * 1024;
/** The most watchers that are kept up to date although nobody iterates over them. A program may have forgotten them. */
const unattendedMax = 1_024;
/**
 * The most bytes that unattended watchers may queue together. Without a queue, a compaction before the loop begins
 * would end the watch.
 */
const unattendedMaxBytes = 4 * 1024 * 1024;

/** What a watch needs of its client or namespace. */
export type WatchSource = Pick<WatchPool, 'caller' | 'watcherFor' | 'start' | 'closeSoon'>;

/** The watchers of a client. It distributes them over a few streams, and limits the memory of their queues. */
export class WatchPool implements WatcherOwner {
  readonly caller: Caller;
  #groups: WatchGroup[] = [];
  /** The watchers whose queue is not empty. The first one has been behind for the longest time. */
  readonly #behind = new Set<Watcher>();
  #queuedBytes = 0;
  readonly #closing = new Set<Watcher>();
  /** The watchers that the program is not waiting for, oldest first. */
  readonly #unattended = new Set<Watcher>();
  #unattendedBytes = 0;

  constructor(caller: Caller) {
    this.caller = caller;
  }

  get hasRoomForUnattended(): boolean {
    return this.#unattendedBytes < unattendedMaxBytes;
  }

  watcherFor(request: WatchCreateRequest, patienceMs: number, seen: ClusterRevision): Watcher {
    return new Watcher(this, request, patienceMs, seen);
  }

  assign(watcher: Watcher, except?: WatcherGroup): void {
    this.#groups = this.#groups.filter(({ size }) => size > 0);
    const others = this.#groups.filter((group) => group !== except);
    // A stream keeps the token with which it was opened, and etcd checks it for each new watcher.
    const withRoom =
      others.find((group) => group.size < groupSize && group.hasCurrentToken) ??
      others.find((group) => group.size < groupSize && !watcher.needsNewToken);
    if (withRoom !== undefined) {
      withRoom.add(watcher);
    } else if (this.#groups.length < groupsMax) {
      this.#groups.push(WatchGroup.start(this.caller, this, watcher));
    } else {
      const smallest = others.reduce((best, group) => (group.size < best.size ? group : best));
      if (watcher.needsNewToken && !smallest.hasCurrentToken) smallest.reopen();
      smallest.add(watcher);
    }
  }

  /** Starts a new watcher that has no start revision. The watcher will see every later write of this client. */
  start(watcher: Watcher): void {
    this.caller.watchStarts.add(watcher);
    // Defer the opening, because a loop that begins in this iteration of the event loop starts the watcher itself.
    defer(this.caller.settings.clock, () => watcher.open());
  }

  started(watcher: Watcher): void {
    this.caller.watchStarts.delete(watcher);
  }

  setUnattended(watcher: Watcher, isUnattended: boolean): void {
    if (isUnattended === this.#unattended.has(watcher)) return;
    this.#unattendedBytes += isUnattended ? watcher.queuedBytes : -watcher.queuedBytes;
    if (isUnattended) this.#unattended.add(watcher);
    else this.#unattended.delete(watcher);
    if (this.#unattended.size <= unattendedMax) return;
    const [oldest = watcher] = this.#unattended;
    // Suspend the oldest watcher. It keeps its position, and resumes there if a loop begins. The client drops its
    // references to it.
    this.setUnattended(oldest, false);
    this.started(oldest);
    oldest.rewind();
  }

  queued(watcher: Watcher, bytes: number): void {
    this.#queuedBytes += bytes;
    if (this.#unattended.has(watcher)) this.#unattendedBytes += bytes;
    if (watcher.queuedBytes === 0) this.#behind.delete(watcher);
    else this.#behind.add(watcher);
    if (bytes <= 0) return;
    for (const slowest of this.#behind) {
      if (this.#queuedBytes <= queuedMaxBytes) return;
      slowest.rewind();
    }
  }

  /**
   * Closes a watcher, at once unless very many are closing. One signal can abort all watchers, so the closing yields to
   * the event loop, where leases must still be renewed.
   */
  closeSoon(watcher: Watcher): void {
    this.#closing.add(watcher);
    if (this.#closing.size === 1) void this.#closeAll();
  }

  async #closeAll(): Promise<void> {
    for (const watcher of this.#closing) {
      watcher.close();
      const turn = this.caller.settings.clock.shareTurn?.() ?? null;
      if (turn !== null) await turn;
      this.#closing.delete(watcher);
    }
  }
}
