import assert from 'node:assert/strict';
import { isEphemeralLease } from '@quorate/protocol';
import { ChangedMetadata, invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import type { Key } from '../key-range.ts';
import { EmptiedLeases } from './emptied-leases.ts';
import { KeylessLeases } from './keyless-leases.ts';
import { ShardedMap } from './sharded-map.ts';
import { StoreError } from '../store-error.ts';

/** The largest time to live of a lease in seconds, as in etcd. */
export const leaseTtlMaxSeconds = 9_000_000_000;

/** The state machine's data of a lease. The leader, which has a clock, decides when the lease expires. */
export type Lease = {
  /** Never 0. */
  readonly id: bigint;
  /** The granted time to live, in whole seconds. A renewed lease lives that long again. */
  readonly ttlSeconds: number;
  /** The remaining time at the last checkpoint, from which a new leader continues, in milliseconds. */
  readonly remainingMs: number;
  /**
   * The expiry time in milliseconds since 1970. Only a *wall-clock lease* has one. Such a lease exists only to give
   * keys a time to live, and leaves the table with its last key.
   */
  readonly endDateMs?: number | undefined;
  /** The highest earlier `endDateMs`, if lease checkpoints have lowered it. Their clock may have been wrong. */
  readonly formerEndDateMs?: number | undefined;
  /**
   * Whether a wall-clock lease was granted before its keys. More keys may come, so at cluster version 4 the lease
   * outlives its last key for a while.
   */
  readonly isShared?: boolean;
  /**
   * The user who asked for the lease, or '' without a login. Only a lease of more than 300 seconds from a `leaseGrant`
   * has one, from cluster version 8 on.
   */
  readonly user?: string | undefined;
  /** The keys that are deleted when the lease ends, in no order. */
  readonly keys: ReadonlySet<Key>;
  /** How many keys were ever attached, and the most recent of those keys. */
  readonly attachments: number;
  readonly lastAttached: readonly Key[];
};

type MutableLease = Lease & {
  remainingMs: number;
  endDateMs: number | undefined;
  formerEndDateMs: number | undefined;
  user: string | undefined;
  readonly keys: Set<Key>;
  attachments: number;
  lastAttached: Key[];
};

/** The most keys in `lastAttached`. They are removed in pieces of half that size. */
const lastAttachedMax = 128;

/**
 * The keys that were attached to a lease since its counter had the value `attachments`. Some may be detached again.
 * Returns all keys if `attachments` is null or older than `lastAttached` reaches.
 */
export function recentKeysOf(lease: Lease, attachments: number | null): Iterable<Key> {
  const count = attachments === null ? Infinity : lease.attachments - attachments;
  if (count === 0) return [];
  return count <= lease.lastAttached.length ? lease.lastAttached.slice(-count) : lease.keys;
}

const entryPrefix = 'lease/';
const contentBytes = 2 * 8;
const wallClockContentBytes = 3 * 8 + 1;
const redatedContentBytes = wallClockContentBytes + 8;
/**
 * An entry with a user starts with this byte, the length of the name in two bytes, and the name. Any other entry starts
 * with 0, which is the lowest byte of every TTL as a double.
 */
const userMark = 1;
const userHeaderBytes = 3;
/** A shared lease without keys waits at least this long for one. */
const sharedMinMs = 60_000;
/**
 * The most leases that end with one revision, in some 10 ms. It is a constant, because all members must end the same
 * leases.
 */
const emptiedMax = 4096;

/** See `ApplyResult`. */
type LeaseEnds = {
  readonly endedLeases: bigint[];
  grantedLeases?: bigint[];
  revivedLeases?: bigint[];
  leavesEmptyLeases?: boolean;
};

/**
 * All leases and the keys that are attached to them. A key is attached to at most one lease, which is that of its
 * newest version.
 *
 * The engine stores each lease as a metadata entry. It does not store the keys, because the record of each version
 * contains its lease.
 *
 * From cluster version 5 on, a wall-clock lease that loses its last key moves to `emptied`, and a put brings it back.
 */
export class LeaseTable {
  readonly emptied = new EmptiedLeases();
  readonly keyless = new KeylessLeases();
  readonly #leases = new Map<bigint, MutableLease>();
  readonly #owners = new ShardedMap<MutableLease>();
  #attachedKeys = 0;
  #ephemeralKeys = 0;
  readonly #changed = new ChangedMetadata();
  /** The wall-clock leases that have just lost their last key. `removeEmptied` ends them. */
  readonly #withoutKeys = new Set<Lease>();
  #ends: LeaseEnds | null = null;
  /** The wall-clock time of the command that is being executed, if it has one. */
  #dateMs: number | undefined;
  #keepsEmptied = false;

  /** About how many bytes their metadata entries have. */
  get bytes(): number {
    return this.size * (entryName(-1n).length + contentBytes) + this.emptied.bytes;
  }

  get size(): number {
    return this.#leases.size;
  }

  /** The number of uncommitted metadata entries: one per changed lease, and one per changed block of `emptied`. */
  get uncommitted(): number {
    return this.#changed.size + this.emptied.uncommitted;
  }

  /** The number of ephemeral keys. */
  get ephemeralKeys(): number {
    return this.#ephemeralKeys;
  }

  /** Whether any lease has a key. */
  get hasKeys(): boolean {
    return this.#attachedKeys > 0;
  }

  get(id: bigint): Lease | undefined {
    return this.#leases.get(id);
  }

  /**
   * Whether the command may use a lease. An emptied lease counts only if the command has a wall-clock time, and the
   * lease has not expired by then.
   */
  exists(id: bigint): boolean {
    return this.#leases.has(id) || (this.emptied.get(id)?.endDateMs ?? 0) > (this.#dateMs ?? Infinity);
  }

  /** Whether `id` is an emptied lease that has expired by the wall-clock time of the command. */
  hasExpired(id: bigint): boolean {
    return (this.emptied.get(id)?.endDateMs ?? Infinity) <= (this.#dateMs ?? -Infinity);
  }

  /**
   * All leases, in insertion order, which may differ between members. As with a Map, the table may change during the
   * iteration.
   */
  all(): Iterable<Lease> {
    return this.#leases.values();
  }

  /** Restores the leases from the metadata, without their keys (see `attach`). Throws an EngineError `damaged`. */
  restore(facts: readonly Fact[]): void {
    this.emptied.restore(facts);
    for (const { name, content } of facts) {
      if (name.startsWith(entryPrefix)) {
        const lease = decodeLease(name, content);
        this.#leases.set(lease.id, lease);
        this.keyless.change(lease, 1);
      }
    }
  }

  /**
   * A lease for one `key` or for `shared` use by keys is a wall-clock lease if its command has a wall-clock time. Throws
   * `lease-exists`.
   */
  grant(
    id: bigint,
    ttlSeconds: number,
    purpose: 'holder' | 'key' | 'shared' = 'holder',
    user?: string,
  ): void {
    assert(id !== 0n, 'the id of a lease is chosen before it is granted');
    assert(Number.isSafeInteger(ttlSeconds) && ttlSeconds > 0, 'a lease lives for a while');
    if (this.exists(id)) {
      throw new StoreError('lease-exists');
    }
    this.emptied.remove(id);
    const ttlMs = ttlSeconds * 1000;
    const lease =
      purpose === 'holder' || this.#dateMs === undefined
        ? newLease(id, ttlSeconds, ttlMs)
        : newLease(id, ttlSeconds, ttlMs, this.#dateMs + ttlMs, purpose === 'shared');
    lease.user = user;
    this.keyless.change(lease, 1);
    this.#leases.set(id, lease);
    this.#remember(lease);
    ((this.#ends ??= { endedLeases: [] }).grantedLeases ??= []).push(id);
  }

  /** Prepares a lease that `exists` for a put. An emptied one comes back with the time that it has left. */
  revive(id: bigint): void {
    if (this.#leases.has(id)) return;
    const emptied = this.emptied.get(id);
    assert(emptied !== undefined && this.#dateMs !== undefined, 'a put has checked its lease');
    const { ttlSeconds, endDateMs } = emptied;
    const lease = newLease(id, ttlSeconds, Math.min(endDateMs - this.#dateMs, ttlSeconds * 1000), endDateMs);
    this.emptied.remove(id);
    this.#leases.set(id, lease);
    this.#remember(lease);
    ((this.#ends ??= { endedLeases: [] }).revivedLeases ??= []).push(id);
  }

  /** Removes a lease, whose keys must have been deleted. */
  remove(id: bigint): void {
    const lease = this.#leases.get(id);
    assert(lease !== undefined && lease.keys.size === 0, 'a lease ends after its keys');
    this.#leases.delete(id);
    this.keyless.change(lease, -1);
    this.#withoutKeys.delete(lease);
    this.#changed.remove(entryName(id));
    (this.#ends ??= { endedLeases: [] }).endedLeases.push(id);
  }

  /** Called before each command, with its wall-clock time if it has one. */
  beginCommand(dateMs: number | undefined, keepsEmptied = false): void {
    this.#keepsEmptied = keepsEmptied;
    this.#dateMs = dateMs;
    // Loading the index attaches and detaches keys, too, and that must end no lease.
    if (this.#withoutKeys.size > 0) this.#withoutKeys.clear();
  }

  /**
   * Removes the leases that have lost their last key, unless they are too many. Call it after a revision, because a
   * transaction may delete one key of a lease and then attach another.
   */
  removeEmptied(revision: number): void {
    if (this.#withoutKeys.size === 0) return;
    if (this.#withoutKeys.size > emptiedMax) (this.#ends ??= { endedLeases: [] }).leavesEmptyLeases = true;
    else for (const lease of this.#withoutKeys) this.#removeEmptied(lease, revision);
    this.#withoutKeys.clear();
  }

  /** The leases that were granted, ended or revived since the last call, or null. */
  takeEnds(): LeaseEnds | null {
    const ends = this.#ends;
    this.#ends = null;
    return ends;
  }

  /** Stores the remaining time of a lease, and removes a wall-clock lease without keys. Does nothing if the lease has ended. */
  checkpoint(id: bigint, remainingMs: number, revision = 0): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) {
      this.#checkpointEmptied(id, remainingMs, revision);
      return;
    }
    const ttlMs = lease.ttlSeconds * 1000;
    lease.remainingMs = Math.min(remainingMs, ttlMs);
    if (lease.endDateMs !== undefined && this.#dateMs !== undefined) {
      const formerMs = lease.formerEndDateMs ?? lease.endDateMs;
      lease.endDateMs = this.#dateMs + lease.remainingMs;
      lease.formerEndDateMs = formerMs > lease.endDateMs ? formerMs : undefined;
    }
    // A lease with a user stays: emptied leases count for nobody, so grants alone could fill the store with them.
    const awaitsKeys =
      lease.isShared === true && (lease.user !== undefined || ttlMs - remainingMs < sharedMinMs);
    if (lease.endDateMs !== undefined && lease.keys.size === 0 && !awaitsKeys)
      this.#removeEmptied(lease, revision);
    else this.#remember(lease);
  }

  /** Attaches a key to the lease of its new version; 0 means none. A lease that has ended counts as none. */
  attach(key: Key, id: bigint): void {
    const lease = id === 0n ? undefined : this.#leases.get(id);
    const owner = this.#attachedKeys === 0 ? undefined : this.#owners.get(key);
    if (owner === lease) return;
    if (owner !== undefined) {
      owner.keys.delete(key);
      if (owner.keys.size === 0) this.keyless.change(owner, 1);
      const endsWithKeys = owner.endDateMs !== undefined && (owner.isShared !== true || this.#keepsEmptied);
      if (endsWithKeys && owner.keys.size === 0) this.#withoutKeys.add(owner);
      this.#owners.delete(key);
      this.#attachedKeys -= 1;
      if (isEphemeralLease(owner)) this.#ephemeralKeys -= 1;
    }
    if (lease !== undefined) {
      if (lease.keys.size === 0) this.keyless.change(lease, -1);
      lease.keys.add(key);
      this.#withoutKeys.delete(lease);
      lease.attachments += 1;
      if (lease.lastAttached.length === lastAttachedMax) {
        lease.lastAttached = lease.lastAttached.slice(lastAttachedMax / 2);
      }
      lease.lastAttached.push(key);
      this.#owners.set(key, lease);
      this.#attachedKeys += 1;
      if (isEphemeralLease(lease)) this.#ephemeralKeys += 1;
    }
  }

  /** The id of the lease to which a key is attached, or 0. */
  leaseOf(key: Key): bigint {
    return (this.#attachedKeys === 0 ? undefined : this.#owners.get(key))?.id ?? 0n;
  }

  /** Detaches a deleted key from its lease. */
  detach(key: Key): void {
    this.attach(key, 0n);
  }

  /** Returns and clears the uncommitted changes. The caller must commit them at once. */
  takeMetadata(): MetadataChanges {
    const [own, emptied] = [this.#changed.take(), this.emptied.takeMetadata()];
    return {
      facts: own.facts.concat(emptied.facts),
      removedFacts: own.removedFacts.concat(emptied.removedFacts),
    };
  }

  #removeEmptied({ id, ttlSeconds, endDateMs }: Lease, revision: number): void {
    assert(endDateMs !== undefined, 'only a wall-clock lease leaves with its keys');
    this.remove(id);
    if (this.#keepsEmptied) this.emptied.add(id, { ttlSeconds, endDateMs }, revision);
  }

  /** Moves the lease to the newest block, so that compaction spares a lease that is being renewed. */
  #checkpointEmptied(id: bigint, remainingMs: number, revision: number): void {
    const ttlSeconds = this.emptied.get(id)?.ttlSeconds;
    if (ttlSeconds === undefined || this.#dateMs === undefined) return;
    this.emptied.remove(id);
    const endDateMs = this.#dateMs + Math.min(remainingMs, ttlSeconds * 1000);
    this.emptied.add(id, { ttlSeconds, endDateMs }, revision);
  }

  #remember(lease: Lease): void {
    const times = encodeTimes(lease);
    this.#changed.set(entryName(lease.id), lease.user === undefined ? times : withUser(lease.user, times));
  }
}

function newLease(
  id: bigint,
  ttlSeconds: number,
  remainingMs: number,
  endDateMs?: number,
  isShared = false,
): MutableLease {
  return {
    id,
    ttlSeconds,
    remainingMs,
    endDateMs,
    formerEndDateMs: undefined,
    isShared,
    user: undefined,
    keys: new Set(),
    attachments: 0,
    lastAttached: [],
  };
}

function entryName(id: bigint): string {
  return `${entryPrefix}${BigInt.asUintN(64, id).toString(16)}`;
}

function withUser(user: string, times: Uint8Array): Uint8Array {
  const name = Buffer.from(user);
  const content = new Uint8Array(userHeaderBytes + name.length + times.length);
  content.set([userMark, name.length & 0xff, name.length >> 8]);
  content.set(name, userHeaderBytes);
  content.set(times, userHeaderBytes + name.length);
  return content;
}

function encodeTimes({ ttlSeconds, remainingMs, endDateMs, formerEndDateMs, isShared }: Lease): Uint8Array {
  const wallClockBytes = formerEndDateMs === undefined ? wallClockContentBytes : redatedContentBytes;
  const content = new Uint8Array(endDateMs === undefined ? contentBytes : wallClockBytes);
  const view = new DataView(content.buffer);
  view.setFloat64(0, ttlSeconds, true);
  view.setFloat64(8, remainingMs, true);
  if (endDateMs !== undefined) {
    view.setFloat64(16, endDateMs, true);
    view.setUint8(24, Number(isShared));
    if (formerEndDateMs !== undefined) view.setFloat64(wallClockContentBytes, formerEndDateMs, true);
  }
  return content;
}

function decodeLease(name: string, content: Uint8Array): MutableLease {
  if (content[0] !== userMark) return decodeTimes(name, content);
  const timesAt = userHeaderBytes + (content[1] ?? 0) + ((content[2] ?? 0) << 8);
  const lease = decodeTimes(name, content.subarray(timesAt));
  lease.user = Buffer.from(content.subarray(userHeaderBytes, timesAt)).toString();
  return lease;
}

function decodeTimes(name: string, content: Uint8Array): MutableLease {
  const digits = name.slice(entryPrefix.length);
  const isRedated = content.length === redatedContentBytes;
  const usesWallClock = isRedated || content.length === wallClockContentBytes;
  if ((!usesWallClock && content.length !== contentBytes) || !/^[\da-f]{1,16}$/.test(digits)) {
    throw invalidMetadata(name);
  }
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength);
  const id = BigInt.asIntN(64, BigInt(`0x${digits}`));
  const ttlSeconds = view.getFloat64(0, true);
  const remainingMs = view.getFloat64(8, true);
  const endDateMs = usesWallClock ? view.getFloat64(16, true) : undefined;
  if (!(ttlSeconds > 0 && (endDateMs ?? 0) >= 0 && remainingMs >= 0 && remainingMs <= ttlSeconds * 1000)) {
    throw invalidMetadata(name);
  }
  const lease = newLease(id, ttlSeconds, remainingMs, endDateMs, content[24] === 1);
  if (isRedated) lease.formerEndDateMs = view.getFloat64(wallClockContentBytes, true);
  return lease;
}
