import type { Event, WatchCreateRequest } from '@quorate/protocol';
import type { Ongoing } from '../calls/scope.ts';
import type { WatchSource, WatchPool } from '../keys/watch/watch-pool.ts';
import {
  type ClusterRevision,
  Watcher,
  type WatcherGroup,
  type WatcherOwner,
} from '../keys/watch/watcher.ts';
import { QuorateError } from '../quorate-error.ts';
import type { NamespaceCaller } from './namespace-caller.ts';
import { innerError, innerEvent, wholeWatch } from './rewriting.ts';

/** The watches of a namespace. They share the client's streams, which see only full keys. */
export class NamespaceWatches implements WatchSource, WatcherOwner {
  readonly caller: NamespaceCaller;
  readonly #pool: WatchPool;

  constructor(caller: NamespaceCaller, pool: WatchPool) {
    this.caller = caller;
    this.#pool = pool;
  }

  get hasRoomForUnattended(): boolean {
    return this.#pool.hasRoomForUnattended;
  }

  watcherFor(request: WatchCreateRequest, patienceMs: number, seen: ClusterRevision): Watcher {
    return new NamespaceWatcher(this, wholeWatch(this.caller.prefix, request), patienceMs, seen);
  }

  /** A watcher enters the namespace's scope only when it starts, so that an unused watcher can be garbage-collected. */
  assign(watcher: NamespaceWatcher, except?: WatcherGroup): void {
    if (!this.caller.isClosed) this.#pool.assign(watcher, except);
    this.caller.scope.add(watcher);
  }

  start(watcher: Watcher): void {
    this.#pool.start(watcher);
  }

  started(watcher: Watcher): void {
    this.#pool.started(watcher);
  }

  setUnattended(watcher: Watcher, isUnattended: boolean): void {
    this.#pool.setUnattended(watcher, isUnattended);
  }

  queued(watcher: Watcher, bytes: number): void {
    this.#pool.queued(watcher, bytes);
  }

  closeSoon(watcher: Watcher): void {
    this.#pool.closeSoon(watcher);
  }
}

class NamespaceWatcher extends Watcher implements Ongoing {
  readonly #caller: NamespaceCaller;

  constructor(owner: NamespaceWatches, whole: WatchCreateRequest, patienceMs: number, seen: ClusterRevision) {
    super(owner, whole, patienceMs, seen);
    this.#caller = owner.caller;
  }

  override receive(events: readonly Event[], revision: number, bytes: number): void {
    const inner = events.map((event) => innerEvent(this.#caller.prefix, event));
    super.receive(inner, revision, bytes);
  }

  override fail(error: QuorateError): void {
    this.#caller.scope.delete(this);
    super.fail(innerError(this.#caller.prefix, error));
  }

  /**
   * Leaves the scope as well as the stream, until `assign` adds the watcher again. `close` calls this method, and so
   * needs no override.
   */
  override rewind(): void {
    this.#caller.scope.delete(this);
    super.rewind();
  }

  override setAside(): void {
    this.#caller.scope.delete(this);
    super.setAside();
  }

  abandon(): void {
    this.fail(new QuorateError('client-closed', 'the client was closed during the watch'));
    this.close();
  }
}
