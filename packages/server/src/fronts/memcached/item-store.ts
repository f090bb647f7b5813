import assert from 'node:assert/strict';
import {
  ApiError,
  type ApiMethod,
  type FairPool,
  type IncomingCall,
  type Member,
  Reservation,
  type SlowRequests,
  toApiError,
  withUnknownOutcome,
} from '@quorate/api';
import { type KeyRange, type SlicedRead, StoreError, toBytes, toKeyRange } from '@quorate/kv';
import {
  Compare,
  Compare_CompareResult as Comparison,
  Compare_CompareTarget as Target,
  DeleteRangeRequest,
  type KeyValue,
  kvService,
  LeaseGrantRequest,
  leaseService,
  LeaseTimeToLiveRequest,
  type MethodDescription,
  PutRequest,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from '@quorate/protocol';
import type { StoredExpiry } from './expiry.ts';
import { decodeContent, encodeContent, type Item, type ItemContent, plainContent } from './item.ts';
import { incrementItem } from './item-increment.ts';
import { inOneStep, type ItemChange, type ItemWrite } from './item-change.ts';
import { type ItemHold, ItemMemory } from './item-memory.ts';
import { KeyTurns } from './key-turns.ts';
import { SharedLeases } from './shared-leases.ts';

export type ItemStoreOptions = {
  readonly member: Pick<Member, 'linearize' | 'clock' | 'leases' | 'readTurns'>;
  /** The methods of the API, by path. */
  readonly methods: ReadonlyMap<string, ApiMethod>;
  /** The memory pool that clients share. A connection is charged for the items that its commands hold. */
  readonly memory: FairPool;
  readonly slowRequests: SlowRequests | undefined;
  /** The prefix of every item's key in the store. */
  readonly prefix: string;
  /** The timeout of a read, in milliseconds. */
  readonly timeoutMaxMs: number;
};

/** The result of a change, and the item after the change, which is null if the item does not exist. */
export type Changed<Result> = { readonly result: Result; readonly item: Item | null };

/** The maximum number of attempts at a change. It is retried when another member has changed the item meanwhile. */
const attemptsMax = 64;
/** The maximum number of changes to one item that are batched into one write. */
const togetherMax = 1_000;
/** How many items are deleted in one step. */
const deletionMaxItems = 1_000;

const { range, put, deleteRange, txn } = kvService.methods;
const noBytes = new Uint8Array(0);

/**
 * Keeps memcached items in the store. Each request calls the API's methods, so their limits, permissions, metrics and
 * audit log apply. All methods reject with an ApiError.
 */
export class ItemStore {
  readonly #options: ItemStoreOptions;
  readonly #prefix: string;
  readonly #turns = new KeyTurns();
  readonly #memory: ItemMemory;
  readonly #leases: SharedLeases;
  readonly #waiting = new Map<string, WaitingChanges<unknown>>();

  constructor(options: ItemStoreOptions) {
    this.#options = options;
    this.#prefix = Buffer.from(options.prefix).toString('latin1');
    this.#memory = new ItemMemory(options.memory);
    this.#leases = new SharedLeases(options.member, options.timeoutMaxMs);
  }

  /** Called when the member stops. */
  stop(): void {
    this.#leases.stop();
  }

  /** A read barrier: afterwards, `read` sees every write to `keys` that was acknowledged before this call. */
  async catchUp(keys: readonly string[], call: IncomingCall): Promise<void> {
    await this.#linearize(() => keys.map((key) => toKeyRange(this.#keyOf(key), noBytes)), call);
  }

  /**
   * Lets other commands and the member's other work run, and resolves when a long command may continue. Rejects with a
   * ReplicaError if the member stops, or if too many commands are waiting already.
   */
  async turn({ connection: caller }: IncomingCall): Promise<void> {
    await this.#options.member.readTurns.run(oneTurn(), { deadlineMs: Infinity, caller });
  }

  /** Reads an item from this member's data, which may be stale. */
  async read(key: string, call: IncomingCall): Promise<Item | null> {
    const request = RangeRequest.create({ key: this.#keyOf(key), serializable: true });
    const { kvs } = await this.#call(range, request, call);
    return toItem(kvs[0]);
  }

  /** Stores an item unconditionally. Returns its revision. */
  async put(key: string, content: ItemContent, expiry: StoredExpiry, call: IncomingCall): Promise<number> {
    const write = async (lease: bigint): Promise<number> => {
      const request = PutRequest.create({ key: this.#keyOf(key), value: encodeContent(content), lease });
      return (await this.#call(put, request, call)).header?.revision ?? 0;
    };
    return expiry.kind === 'after' ? this.#withLease(expiry.seconds, call, write) : write(0n);
  }

  /** Returns whether there was such an item. */
  async delete(key: string, call: IncomingCall): Promise<boolean> {
    const request = DeleteRangeRequest.create({ key: this.#keyOf(key) });
    return (await this.#call(deleteRange, request, call)).deleted > 0;
  }

  /** Changes an item atomically. */
  async change<Result>(
    key: string,
    change: ItemChange<Result>,
    call: IncomingCall,
  ): Promise<Changed<Result>> {
    return this.#turns.run(key, async () => this.#change(key, change, call));
  }

  /**
   * Like `change`, for changes that `inOneStep` accepts. Waiting changes from the same user and host are batched, so
   * that a counter can be incremented more often than the log is written. `delta` is the amount that `change` adds.
   */
  async calculate<Result>(
    key: string,
    change: ItemChange<Result>,
    delta: bigint,
    call: IncomingCall,
  ): Promise<Result> {
    const group = `${call.connection.remoteAddress} ${key} ${call.login?.user ?? ''}`;
    const waiting = this.#waiting.get(group) as WaitingChanges<Result> | undefined;
    if (waiting !== undefined && waiting.changes.length < togetherMax) {
      waiting.deltas.push(delta);
      const position = waiting.changes.push(change) - 1;
      return (await waiting.results)[position] as Result;
    }
    const changes = [change];
    const deltas = [delta];
    const close = (): void => {
      if (this.#waiting.get(group)?.changes === changes) this.#waiting.delete(group);
    };
    const results = this.#turns.run(key, async () => {
      close();
      const together = inOneStep(changes);
      const before = await this.#increment(key, deltas, call);
      return (before === null ? await this.#change(key, together, call) : together(before)).result;
    });
    this.#waiting.set(group, { changes, deltas, results });
    try {
      return (await results)[0] as Result;
    } finally {
      close();
    }
  }

  /** Returns the content before the increment, or null if the item must be compared and swapped. */
  async #increment(key: string, deltas: readonly bigint[], call: IncomingCall): Promise<Item | null> {
    const found = await this.read(key, call);
    const before = await incrementItem(this.#keyOf(key), found, deltas, async (request) =>
      this.#call(txn, request, call),
    );
    return before === null ? null : { ...plainContent(Buffer.from(String(before))), revision: 0, lease: 0n };
  }

  async #change<Result>(
    key: string,
    change: ItemChange<Result>,
    call: IncomingCall,
  ): Promise<Changed<Result>> {
    using hold = this.#memory.hold(call.connection);
    try {
      // The local copy is nearly always current. If it is stale, the compare-and-swap fails and the change is retried.
      let found = await this.#readOrMeasure(key, hold, call);
      if (typeof found === 'number') {
        await hold.awaitTurn(found);
        found = await this.read(key, call);
      }
      return await this.#changeFound(key, found, change, hold, call);
    } catch (error) {
      if (toApiError(error)?.status === 'unavailable') this.#memory.refuseWaiting();
      throw error;
    }
  }

  /**
   * Reads an item. If its change must wait for a turn, returns only its size, so that the item is not in memory
   * meanwhile.
   */
  async #readOrMeasure(key: string, hold: ItemHold, call: IncomingCall): Promise<Item | null | number> {
    const found = await this.read(key, call);
    return found === null || hold.tryTurn(found.data.length) ? found : found.data.length;
  }

  async #changeFound<Result>(
    key: string,
    first: Item | null,
    change: ItemChange<Result>,
    hold: ItemHold,
    call: IncomingCall,
  ): Promise<Changed<Result>> {
    let found = first;
    let isLatest = false;
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      hold.pay(found?.data.length ?? 0);
      const { result, write } = change(found);
      const attempted = write === null ? null : await this.#replace(key, found, write, call);
      if (attempted?.isWritten === true) return { result, item: attempted.item };
      if (attempted === null && isLatest) return { result, item: found };
      if (attempted === null) await this.catchUp([key], call);
      found = attempted === null ? await this.read(key, call) : attempted.item;
      isLatest = true;
    }
    throw new ApiError('unavailable', 'quorate: too many others change this item', 'none');
  }

  /**
   * The seconds until an item expires, or null if it never does. The connection is charged for the item during the
   * lookup.
   */
  async remainingSeconds({ lease, data }: Item, call: IncomingCall): Promise<number | null> {
    if (lease === 0n) return null;
    const request = LeaseTimeToLiveRequest.create({ ID: lease });
    const reservation = new Reservation(this.#options.memory, call.connection);
    reservation.resize(data.length);
    try {
      const { TTL } = await this.#call(leaseService.methods.leaseTimeToLive, request, call);
      return Math.max(0, TTL);
    } finally {
      reservation.resize(0);
    }
  }

  /** Deletes all items, in steps. An item that is stored meanwhile may stay. */
  async deleteAll(call: IncomingCall): Promise<void> {
    const rangeEnd = this.#prefixEnd();
    let key = toBytes(this.#prefix);
    await this.#linearize(() => [toKeyRange(key, rangeEnd)], call);
    let hasDeleted = false;
    try {
      for (;;) {
        const request = { key, rangeEnd, limit: deletionMaxItems, keysOnly: true, serializable: true };
        const { kvs } = await this.#call(range, RangeRequest.create(request), call);
        const last = kvs.at(-1);
        if (last === undefined) return;
        const next = Buffer.concat([last.key, new Uint8Array(1)]);
        await this.#call(deleteRange, DeleteRangeRequest.create({ key, rangeEnd: next }), call);
        hasDeleted = true;
        key = next;
      }
    } catch (error) {
      throw hasDeleted ? withUnknownOutcome(error) : error;
    }
  }

  /** The number of items that this member has. */
  async count(call: IncomingCall): Promise<number> {
    const request = { key: toBytes(this.#prefix), rangeEnd: this.#prefixEnd(), countOnly: true };
    return (await this.#call(range, RangeRequest.create({ ...request, serializable: true }), call)).count;
  }

  /**
   * A compare-and-swap: writes only if the item has not changed since `found` was read. Returns null, and writes
   * nothing, if the write would not change the item.
   */
  async #replace(
    key: string,
    found: Item | null,
    write: ItemWrite | 'delete',
    call: IncomingCall,
  ): Promise<Attempt | null> {
    if (write === 'delete' || write.expiry.kind === 'at-once') {
      if (found === null) return null;
      const requestDeleteRange = DeleteRangeRequest.create({ key: this.#keyOf(key) });
      return this.#writeIf(key, found, { $case: 'requestDeleteRange', requestDeleteRange }, () => null, call);
    }
    const { content, expiry } = write;
    // If no lease is given, the item keeps its current lease.
    const replaceWith = async (given?: bigint): Promise<Attempt | null> => {
      const lease = given ?? found?.lease ?? 0n;
      if (content === null && lease === found?.lease) return null;
      const written = content ?? found;
      assert(written !== null, 'only an item that exists keeps its content');
      const requestPut = PutRequest.create({
        key: this.#keyOf(key),
        ...(given === undefined ? { ignoreLease: true } : { lease }),
        ...(content === null ? { ignoreValue: true } : { value: encodeContent(content) }),
      });
      const toWritten = (revision: number): Item => ({ ...written, revision, lease });
      return this.#writeIf(key, found, { $case: 'requestPut', requestPut }, toWritten, call);
    };
    if (expiry.kind === 'after') return this.#withLease(expiry.seconds, call, replaceWith);
    return expiry.kind === 'never' ? replaceWith(0n) : replaceWith();
  }

  async #writeIf(
    key: string,
    found: Item | null,
    operation: NonNullable<RequestOp['request']>,
    toWritten: (revision: number) => Item | null,
    call: IncomingCall,
  ): Promise<Attempt> {
    const keyBytes = this.#keyOf(key);
    const isSame = Compare.create({
      key: keyBytes,
      result: Comparison.EQUAL,
      target: Target.MOD,
      targetUnion: { $case: 'modRevision', modRevision: found?.revision ?? 0 },
    });
    const requestRange = RangeRequest.create({ key: keyBytes });
    const request = TxnRequest.create({
      compare: [isSame],
      success: [{ request: operation }],
      failure: [{ request: { $case: 'requestRange', requestRange } }],
    });
    const { succeeded, responses, header } = await this.#call(txn, request, call);
    if (succeeded) return { isWritten: true, item: toWritten(header?.revision ?? 0) };
    const response = responses[0]?.response;
    assert(response?.$case === 'responseRange', 'a transaction answers in kind');
    return { isWritten: false, item: toItem(response.responseRange.kvs[0]) };
  }

  /**
   * Calls `write` with a lease for an item. Retries once with a new lease if the lease was revoked, or has ended
   * without items, or the user may no longer use it.
   */
  async #withLease<Result>(
    seconds: number,
    call: IncomingCall,
    write: (lease: bigint) => Promise<Result>,
  ): Promise<Result> {
    const grant = async (TTL: number): Promise<bigint> => {
      const request = LeaseGrantRequest.create({ TTL, forKeys: true });
      return (await this.#call(leaseService.methods.leaseGrant, request, call)).ID;
    };
    const owner = call.login?.user ?? '';
    try {
      return await write(await this.#leases.take(owner, seconds, grant));
    } catch (error) {
      const isLeaseLost =
        error instanceof ApiError &&
        error.cause instanceof StoreError &&
        (error.cause.code === 'lease-not-found' || error.cause.code === 'permission-denied');
      if (!isLeaseLost) throw error;
      this.#leases.forget(owner);
      return write(await this.#leases.take(owner, seconds, grant));
    }
  }

  /** A read barrier is not an API method, so it is timed here. A slow barrier is reported as a Range request. */
  async #linearize(ranges: () => readonly KeyRange[], { connection, login }: IncomingCall): Promise<void> {
    const { member, timeoutMaxMs, slowRequests } = this.#options;
    const startedMs = member.clock.monotonicMs();
    const stages = slowRequests?.begin(startedMs, connection);
    const call = { deadlineMs: startedMs + timeoutMaxMs, startedMs, stages };
    let status = 'ok';
    try {
      await member.linearize(call, ranges);
    } catch (error) {
      status = toApiError(error)?.status ?? 'internal';
      throw error;
    } finally {
      slowRequests?.end(
        range.path,
        status,
        { ...call, connection, author: login },
        member.clock.monotonicMs(),
      );
    }
  }

  async #call<Request, Response>(
    { path }: MethodDescription<Request, Response, false, false>,
    request: Request,
    call: IncomingCall,
  ): Promise<Response> {
    const method = this.#options.methods.get(path);
    assert(method?.kind === 'unary', 'the API has all methods that are called here');
    return (await method.call(request, call)) as Response;
  }

  #keyOf(key: string): Uint8Array {
    return toBytes(this.#prefix + key);
  }

  #prefixEnd(): Uint8Array {
    const last = this.#prefix.length - 1;
    return toBytes(this.#prefix.slice(0, last) + String.fromCharCode(this.#prefix.charCodeAt(last) + 1));
  }
}

/** A batch of changes to one item that waits for its turn. */
type WaitingChanges<Result> = {
  readonly changes: ItemChange<Result>[];
  readonly deltas: bigint[];
  readonly results: Promise<readonly Result[]>;
};

/**
 * The item that was written, or the current item if another client changed it first. `item` is null if the item does
 * not exist.
 */
type Attempt = { readonly isWritten: boolean; readonly item: Item | null };

function* oneTurn(): SlicedRead<void> {
  yield;
}

function toItem(found: KeyValue | undefined): Item | null {
  if (found === undefined) return null;
  return { ...decodeContent(found.value), revision: found.modRevision, lease: found.lease };
}
