import { asBuffer, type Bytes, decodeText, toBytes } from '../bytes.ts';
import type { Caller } from '../calls/caller.ts';
import { withReserve } from '../calls/reserve-option.ts';
import { compare } from '../keys/compare.ts';
import type { Lease } from '../keys/lease.ts';
import { operation } from '../keys/operation.ts';
import { hasMissedChanges } from '../keys/watch/restore-check.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { noOptions } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';
import { grantOwnershipLease } from './grant-ownership-lease.ts';
import type { QueueClient } from './ownership.ts';
import { type SupervisionOptions, Supervisor } from './supervisor.ts';

export type RegisterOptions = SupervisionOptions;

/**
 * The result of an attempt to write the key:
 * - `lease`: the lease that this registration renews.
 * - `holder`: the id of the lease that the key was attached to. It may be another registration's lease.
 * - `revision`: the store's revision at which `holder` was observed.
 */
type Placement = { readonly lease: Lease; readonly holder: bigint; readonly revision: number };

/**
 * How many of its lost leases a registration remembers, in order to recognize a key that it wrote earlier. If the key
 * is attached to a forgotten lease, the registration assumes that another process wrote the key, and waits until the
 * key expires.
 */
const lostLeasesMax = 8;
/**
 * The limit on consecutive attempts to write the key. If all fail, the registration reports a conflict and backs off.
 */
const attemptsMax = 3;
/**
 * The most registrations of one client that share a key. Beyond this number, the oldest are closed. Without the limit,
 * registrations would pile up in a program that keeps registering the same value and never closes them.
 */
const sharersMax = 100;

/**
 * The open registrations of each client, by key (including any namespace prefix). Each list is in the order of the
 * `register` calls.
 */
const openRegistrations = new WeakMap<Caller, Map<string, KeptRegistration[]>>();

/**
 * A key that exists while this process lives. See docs/guides/service-discovery.md.
 */
export type Registration = AsyncDisposable & {
  /**
   * Resolves when the key is first written, or when a later registration of this client replaces this one. Rejects with
   * `cancelled` if the registration is closed before that.
   */
  readonly ready: Promise<void>;
  /**
   * True while, as far as this process knows, the key belongs to this registration, or to another registration of this
   * client with the same value.
   */
  readonly isRegistered: boolean;
  /**
   * Deletes the key. The key stays if another process has taken it over, or if this client has another open
   * registration with the same key and value.
   *
   * Close the registration before you close the client. Otherwise the key stays for `ttlSeconds`. This method is
   * idempotent and never rejects. In an outage, the error goes to `onError` and the key expires.
   */
  close(): Promise<void>;
};

/**
 * Implements `Registration`. The key belongs to the registration whose lease it is attached to.
 *
 * A new registration takes the key over from any registration that has it. The displaced registration does not take
 * the key back, except after a restore (see `#generation`). What happens to the displaced registration depends on the
 * client and the value of the new one:
 * - Another client: the displaced registration waits until the key is gone, so that the two never fight over the key.
 * - The same client, another value: the displaced registration is closed. It is closed after the takeover, so the key
 *   is never absent.
 * - The same client, the same value: the registrations share the key. When one of them ends, it moves the key to the
 *   lease of another that is still open.
 *
 * Closing a registration revokes only its own leases, so closing cannot delete a successor's key.
 */
export class KeptRegistration implements Registration {
  readonly ready: Promise<void>;
  readonly #ready = Promise.withResolvers<void>();
  readonly #client: QueueClient;
  readonly #caller: Caller;
  readonly #key: Uint8Array;
  readonly #value: Uint8Array;
  readonly #supervisor: Supervisor;
  #lease: Lease | null = null;
  /** Leases that are no longer renewed. After an outage, one of them may still exist in the cluster and hold the key. */
  #lostLeases: Lease[] = [];
  /**
   * The value of `ClusterGuard.generation` when this registration last had the key, or null if it never had the key.
   * The generation rises when the cluster is restored from a backup. After such a rise, the registration overwrites the
   * key even if the key is attached to another lease. That lease comes from the backup, and its process may be dead.
   */
  #generation: number | null = null;
  /**
   * The lease that the key is attached to, if it is this registration's lease or the lease of a registration that
   * shares the key. Otherwise null.
   */
  #keptBy: Lease | null = null;
  /** Whether `ready` has resolved. */
  #isReady = false;
  /**
   * Whether the `register` call that created this registration has resolved. If that call rejects, this registration
   * replaces nothing when it ends: `#end` does not close the earlier registrations of the key.
   */
  #isAccepted = false;
  /**
   * Resolves when the first attempt to write the key has ended. `#closeAsReplaced` waits for this promise, because
   * closing the registration during that attempt would make its `register` call reject.
   */
  readonly #attempted = Promise.withResolvers<void>();
  readonly #open: Map<string, KeptRegistration[]>;
  readonly #wholeKey: string;

  private constructor(
    client: QueueClient,
    caller: Caller,
    key: Bytes,
    value: Bytes,
    options: RegisterOptions,
  ) {
    this.#client = client;
    this.#caller = caller;
    this.#key = Uint8Array.from(toBytes(key));
    this.#value = Uint8Array.from(toBytes(value));
    this.#wholeKey = asBuffer(caller.wholeKey(this.#key)).toString('latin1');
    this.#open = openRegistrations.get(caller.root) ?? new Map();
    const subject = { operation: 'register', key: decodeText(this.#key) };
    this.#supervisor = new Supervisor(caller, `the registration of ${subject.key}`, subject, options);
    this.ready = this.#ready.promise;
    // Avoid an unhandled rejection if the program ignores `ready`.
    this.ready.catch(() => undefined);
  }

  /** Creates and starts a registration, for `QuorateClient.register`. */
  static async open(
    client: QueueClient,
    caller: Caller,
    key: Bytes,
    value: Bytes,
    options: RegisterOptions,
  ): Promise<Registration> {
    const registration = new KeptRegistration(client, caller, key, value, options);
    openRegistrations.set(caller.root, registration.#open);
    registration.#open.set(registration.#wholeKey, [...registration.#ofSameKey, registration]);
    try {
      await registration.#supervisor.start('registration', {
        begin: async () => void (await registration.#place()),
        takeTurn: async () => registration.#follow(await registration.#place()),
        end: async () => registration.#end(),
      });
      registration.#isAccepted = true;
      return registration;
    } finally {
      registration.#attempted.resolve();
    }
  }

  get isRegistered(): boolean {
    return !this.#supervisor.isOver && (this.#keptBy?.safeForMs ?? 0) > 0;
  }

  async close(): Promise<void> {
    noOptions.checkLeniently('registration.close', arguments[0]);
    await this.#supervisor.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  get #ofSameKey(): readonly KeptRegistration[] {
    return this.#open.get(this.#wholeKey) ?? [];
  }

  get #earlier(): readonly KeptRegistration[] {
    return this.#ofSameKey.slice(0, this.#ofSameKey.indexOf(this));
  }

  #sharesWith(other: KeptRegistration): boolean {
    return asBuffer(other.#value).equals(this.#value);
  }

  /**
   * The earlier registrations of this key that this one replaces: those with another value, and the oldest ones beyond
   * `sharersMax`.
   */
  get #outdated(): readonly KeptRegistration[] {
    return this.#earlier.filter(
      (earlier, index, all) => !this.#sharesWith(earlier) || all.length - index >= sharersMax,
    );
  }

  get #leases(): readonly Lease[] {
    return this.#lostLeases.concat(this.#lease ?? []);
  }

  /**
   * Returns the lease with this id, if the lease belongs to this registration or to another that shares the key.
   * Otherwise null.
   */
  #sharedLease(id: bigint): Lease | null {
    const hasId = (lease: Lease): boolean => lease.id === id;
    const owner = this.#ofSameKey.findLast((each) => each.#leases.some(hasId));
    return owner !== undefined && this.#sharesWith(owner) ? (owner.#leases.find(hasId) ?? null) : null;
  }

  /** Whether the lease `holder` belongs to a later registration of this client. */
  #isOfReplacement(holder: bigint): boolean {
    return this.#ofSameKey.slice(this.#earlier.length + 1).some((later) => later.#lease?.id === holder);
  }

  #becomeReady(): void {
    this.#isReady = true;
    this.#ready.resolve();
  }

  /** Closes this registration because a later one has replaced it. Resolves `ready` first. Never rejects. */
  async #closeAsReplaced(): Promise<void> {
    this.#becomeReady();
    await this.#attempted.promise;
    await this.#supervisor.stop();
  }

  /** Writes the key, unless this registration already has it or a later registration has taken it over. */
  async #place(): Promise<Placement> {
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const placement = await this.#tryToPlace(await this.#currentLease(), attempt > 1);
      if (placement === null) continue;
      this.#keptBy = this.#sharedLease(placement.holder);
      if (this.#keptBy !== null) {
        this.#generation = this.#caller.sender.cluster.generation;
        this.#lostLeases = [];
        this.#supervisor.clearProblem();
        this.#becomeReady();
        // Close the registrations that this one replaces. There is no need to wait here, because `#end` waits until
        // they are closed.
        for (const earlier of this.#outdated) void earlier.#closeAsReplaced();
      } else if (!this.#isOfReplacement(placement.holder)) {
        this.#supervisor.reportProblem(this.#takenByAnother());
      }
      return placement;
    }
    throw new QuorateError('conflict', 'others changed the key or revoked its lease during every attempt', {
      key: decodeText(this.#key),
      hint: 'Let only its registration write the key.',
    });
  }

  /**
   * Makes one attempt for `#place`: reads the key, then writes it if necessary. Resolves to null if the key changed
   * between the read and the write, or if `lease` no longer exists.
   */
  async #tryToPlace(lease: Lease, isRetry: boolean): Promise<Placement | null> {
    const { signal } = this.#supervisor;
    const key = this.#key;
    const { revision, items } = await this.#client.rangePage({ key }, { signal });
    const { lease: holder = 0n, modRevision = 0 } = items[0] ?? {};
    if (holder === lease.id || this.#isOfSuccessor(holder)) return { lease, holder, revision };
    // On a retry, do not write if another registration of this client has already written the same value. When many
    // registrations with the same key and value start at once, only one of their conditional puts succeeds in each
    // round. If all the others tried to write again, most of them would run out of attempts.
    if (isRetry && this.#sharedLease(holder)?.lost.aborted === false) return { lease, holder, revision };
    try {
      // The condition on `modRevision` matters if this request is delayed: the put must not overwrite the key after a
      // later registration has taken the key over.
      const written = await this.#client
        .transaction()
        .if(compare(key, 'modRevision', '=', modRevision))
        .then(operation.put(key, this.#value, { lease: lease.id }))
        .commit(withReserve('whole', { signal }));
      return written.succeeded ? { lease, holder: lease.id, revision: written.revision } : null;
    } catch (error) {
      if (!(error instanceof QuorateError && error.code === 'lease-not-found')) throw error;
      await lease.revoke({ signal });
      return null;
    }
  }

  #isOfSuccessor(holder: bigint): boolean {
    if (this.#isOfReplacement(holder)) return true;
    if (holder === 0n || this.#generation !== this.#caller.sender.cluster.generation) return false;
    return !this.#lostLeases.some(({ id }) => id === holder);
  }

  async #currentLease(): Promise<Lease> {
    if (this.#lease?.lost.aborted === false) return this.#lease;
    if (this.#lease !== null) this.#lostLeases = [...this.#lostLeases, this.#lease].slice(-lostLeasesMax);
    this.#lease = null;
    this.#keptBy = null;
    const { ttlSeconds, signal } = this.#supervisor;
    this.#lease = await grantOwnershipLease(this.#client, this.#caller, { ttlSeconds, signal });
    return this.#lease;
  }

  /**
   * Watches the key. Resolves when the key is deleted, or when another registration takes it over. A takeover by a
   * registration that shares the key with this one does not count. Rejects if this registration's lease is lost.
   */
  async #follow({ lease, holder, revision }: Placement): Promise<void> {
    using link = new LinkedSignal(lease.lost, this.#supervisor.signal);
    const watch = this.#client.watch(this.#key, { startRevision: revision + 1, signal: link.signal });
    try {
      for await (const { type, entry } of watch) {
        if (type === 'delete') return;
        if (entry.lease === (this.#keptBy?.id ?? holder)) continue;
        this.#keptBy &&= this.#sharedLease(entry.lease);
        if (this.#keptBy === null) return;
      }
    } catch (error) {
      // If a compaction or a restore has ended the watch, return normally. `#place` then reads the key again.
      if (!hasMissedChanges(error)) throw lease.lost.aborted ? lease.lost.reason : error;
    } finally {
      this.#keptBy = null;
      await watch.close();
    }
  }

  async #end(): Promise<void> {
    this.#ready.reject(this.#supervisor.signal.reason);
    // Close the earlier registrations that this one replaces. Otherwise one of them would see the key disappear, and
    // write its old value again. There is one exception: if this registration never became ready, it does not close an
    // earlier one that is not ready either. That happens, for example, when both were created during an outage.
    const replaced = this.#isAccepted
      ? this.#outdated.filter((earlier) => this.#isReady || earlier.#isReady)
      : [];
    const closed = Promise.all(replaced.map(async (earlier) => earlier.#closeAsReplaced()));
    try {
      await this.#handOver();
      await Promise.all(this.#leases.map(async (lease) => lease.revoke()));
    } finally {
      await closed;
      const others = this.#ofSameKey.filter((each) => each !== this);
      if (others.length > 0) this.#open.set(this.#wholeKey, others);
      else this.#open.delete(this.#wholeKey);
    }
  }

  /**
   * Attaches the key to the lease of another open registration with the same value (the heir), if there is one. The key
   * then does not disappear when this registration revokes its own lease. Never rejects.
   */
  async #handOver(): Promise<void> {
    const heir = this.#ofSameKey.findLast(
      (each) => this.#sharesWith(each) && !each.#supervisor.isOver && each.#lease?.lost.aborted === false,
    );
    if (heir === undefined || heir.#lease === null || this.#lease === null) return;
    // Let the cluster test whether the key is attached to this registration's lease. This process cannot be sure,
    // because another registration that is closing may be moving the key to that lease right now.
    const move = heir.#client
      .transaction()
      .if(compare(heir.#key, 'lease', '=', this.#lease.id))
      .then(operation.put(heir.#key, heir.#value, { lease: heir.#lease.id }));
    try {
      await move.commit(withReserve('whole', {}));
    } catch (error) {
      // A failed move is harmless: the heir writes the key again once the key is gone. Do not report `lease-not-found`,
      // which means that the heir's lease is lost. The heir reports that loss itself.
      const isHeirs = error instanceof QuorateError && error.code === 'lease-not-found';
      if (!isHeirs && !heir.#caller.isClosed) this.#supervisor.reportOwn(error);
    }
  }

  #takenByAnother(): QuorateError {
    return new QuorateError(
      'not-owner',
      'another process has registered the key; this one waits until it is gone',
      {
        key: decodeText(this.#key),
        hint: 'Give each process a key of its own.',
      },
    );
  }
}
