import type { WatchCreateRequest } from '@quorate/protocol/internal';
import type { Caller } from '../../calls/caller.ts';
import { defer } from '../../clock.ts';
import { WatchGroup } from './watch-group.ts';
import { type ClusterRevision, Watcher, type WatcherGroup, type WatcherOwner } from './watcher.ts';

/** The most streams for watches. Members and proxies limit the streams of a connection, and calls need some, too. */
const groupsMax = 64;
/** So many watchers share a stream before the next one is opened, which goes to another endpoint. */
const groupSize = 2_048;
/** The most that waits for all consumers together. */
const queuedMaxBytes = 64 * 1024 * 1024;
/** The most watchers that are kept up to date although nobody iterates over them. A program may have forgotten them. */
const unattendedMax = 1_024;
/** What they queue together. Without any queue, a compaction before its loop would end a watch. */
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
  /** The oldest is first. */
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

  /** Starts a new watcher that has no start revision. No later write of the client gets ahead of it. */
  start(watcher: Watcher): void {
    this.caller.watchStarts.add(watcher);
    // A loop that begins in this iteration starts the watcher itself.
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
    // It keeps its position, and continues there if a loop begins. The client no longer refers to it.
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

  /** Closes a watcher, at once unless there are very many: one signal can abort all, and leases must be renewed meanwhile. */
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
