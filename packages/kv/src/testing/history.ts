import assert from 'node:assert/strict';
import { type Author, isGrantedLease, RangeRequest, type TxnRequest } from '@quorate/protocol';
import fc from 'fast-check';
import { validateCommand } from '../apply/validation.ts';
import { thisMember } from '../commands/this-member.ts';
import { type CommandBody, encodeCommand } from '../commands/command.ts';
import type { Engine } from '../engine/engine.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { decodeHeader } from '../mvcc/record.ts';
import { readAtOnce } from '../sliced-read.ts';
import { Store } from '../store.ts';
import type { StoreOptions } from '../store-options.ts';
import type { StoreSnapshot } from '../snapshot/store-snapshot.ts';
import {
  type HistoryCommand,
  leaseIds,
  rangeRequest,
  readOnlyTransaction,
  sessionCommand,
} from './arbitraries.ts';
import { authenticationEnabled, author, authoredCommand } from './auth-arbitraries.ts';
import { type ModelOutcome, toModelOutcome } from './model/model-outcome.ts';
import { ModelStore, outcomeOf } from './model/model-store.ts';
import { toStoreResult } from './model/store-protocol.ts';
import { quotaCommand, quotaPrelude } from './quota-arbitraries.ts';
import { asSource, noPause } from './snapshot-source.ts';
import { bytes } from './store-driver.ts';

/** One step of a store's history. */
export type HistoryStep =
  | { readonly type: 'commands'; readonly commands: readonly (HistoryCommand | null)[] }
  | { readonly type: 'range'; readonly request: RangeRequest; readonly author: Author }
  | { readonly type: 'read-transaction'; readonly request: TxnRequest; readonly author: Author }
  | { readonly type: 'remove-compacted'; readonly maxRecords: number }
  /** Calls `Store.tidy` this many times, which removes compacted records and writes the index checkpoint. */
  | { readonly type: 'tidy'; readonly times: number }
  /** Opens the store again. With `crash` the store is not closed before, so that uncommitted entries are lost. */
  | { readonly type: 'reopen'; readonly crash: boolean }
  | { readonly type: 'sync' }
  /** Opens a snapshot. It is read when the next one is opened or the store is closed. */
  | { readonly type: 'snapshot' }
  /** The store installs its own snapshot, which must change nothing. */
  | { readonly type: 'install' };

/** Random histories of these commands, and reads of these users. A null command is a log entry without a command. */
const historiesOf = (
  command: fc.Arbitrary<HistoryCommand>,
  reader: fc.Arbitrary<Author>,
): fc.Arbitrary<readonly HistoryStep[]> =>
  fc.array(
    fc.oneof(
      {
        weight: 12,
        arbitrary: fc
          .array(fc.oneof({ weight: 15, arbitrary: command }, { weight: 1, arbitrary: fc.constant(null) }), {
            minLength: 1,
            maxLength: 4,
          })
          .map((commands) => ({ type: 'commands', commands }) as const),
      },
      {
        weight: 6,
        arbitrary: fc.record({ type: fc.constant('range' as const), request: rangeRequest, author: reader }),
      },
      {
        weight: 2,
        arbitrary: fc.record({
          type: fc.constant('read-transaction' as const),
          request: readOnlyTransaction,
          author: reader,
        }),
      },
      {
        weight: 2,
        arbitrary: fc
          .integer({ min: 1, max: 4 })
          .map((maxRecords) => ({ type: 'remove-compacted', maxRecords }) as const),
      },
      {
        weight: 2,
        arbitrary: fc.integer({ min: 1, max: 8 }).map((times) => ({ type: 'tidy', times }) as const),
      },
      { weight: 2, arbitrary: fc.boolean().map((crash) => ({ type: 'reopen', crash }) as const) },
      { weight: 1, arbitrary: fc.constant({ type: 'sync' } as const) },
      { weight: 1, arbitrary: fc.constant({ type: 'snapshot' } as const) },
      { weight: 1, arbitrary: fc.constant({ type: 'install' } as const) },
    ),
    { maxLength: 30, size: 'max' },
  );

/** From cluster version 5 on, leases are kept when they lose their keys. Version 7 has the reserve. */
function raise(version: number): HistoryStep {
  const body = { $case: 'raiseVersion', raiseVersion: { version, isNilext: false } } as const;
  return { type: 'commands', commands: [{ body, session: undefined }] };
}

/** Random histories, each of which raises the cluster version: at the start, after ten steps, or at the end. */
export const histories: fc.Arbitrary<readonly HistoryStep[]> = fc
  .tuple(
    historiesOf(sessionCommand, fc.constant(thisMember)),
    fc.constantFrom(0, 0, 10, Infinity),
    fc.constantFrom(5, 7, 8),
  )
  .map(([history, at, version]) => history.toSpliced(at, 0, raise(version)));

/** Histories in which quotas change and the store is often full. Some get version 7 or 8 only after ten steps. */
export const quotaHistories: fc.Arbitrary<readonly HistoryStep[]> = fc
  .tuple(
    historiesOf(quotaCommand, fc.constant(thisMember)),
    fc.constantFrom(0, 0, 0, 10),
    fc.constantFrom(7, 8, 8),
  )
  .map(([history, at, version]) => [
    raise(6),
    { type: 'commands', commands: quotaPrelude },
    ...history.toSpliced(at, 0, raise(version)),
  ]);

/** Histories in which users must log in, and permissions change. */
export const guardedHistories: fc.Arbitrary<readonly HistoryStep[]> = fc
  .tuple(historiesOf(authoredCommand, author), fc.constantFrom([], [raise(8)]))
  .map(([history, raises]) => [...raises, { type: 'commands', commands: authenticationEnabled }, ...history]);

export const storeOptions: fc.Arbitrary<StoreOptions> = fc.record({
  commitMaxEntries: fc.integer({ min: 1, max: 8 }),
  deletionSliceKeys: fc.constantFrom(1, 2, 2048),
  countStepKeys: fc.constantFrom(1, 2, 512),
  commitMaxBytes: fc.constantFrom(1, 1_000_000),
  checkpoint: fc.record({
    minRecords: fc.integer({ min: 0, max: 10 }),
    partMaxKeys: fc.integer({ min: 1, max: 4 }),
  }),
});

/** Opens an engine with the content of the previous engine. */
export type Reopen = () => Engine;

/** A store and a model that execute the same history and are compared at each step. */
export class HistoryRun {
  readonly #reopen: Reopen;
  readonly #options: StoreOptions;
  readonly #model: ModelStore;
  readonly #log: { index: number; term: number; data: Uint8Array | null }[] = [];
  #engine: Engine;
  #store: Store;
  /** An open snapshot, and the digest that the store had when it was opened. */
  #snapshot: { readonly content: StoreSnapshot; readonly digest: string } | null = null;

  constructor(reopen: Reopen, options: StoreOptions) {
    this.#reopen = reopen;
    this.#options = options;
    this.#model = new ModelStore(options.countStepKeys);
    this.#engine = reopen();
    this.#store = Store.open(this.#engine, options);
  }

  /** Executes a history, compares everything at its end, and returns the store's digest. */
  async run(history: readonly HistoryStep[]): Promise<string> {
    try {
      for (const step of history) {
        await this.#execute(step);
      }
      this.#compareAll();
      await this.#readSnapshot();
      const digest = this.#store.digest();
      this.#compareRecords();
      assert.equal(this.#store.digest(), digest, 'removing what nobody can read changes nothing');
      return digest;
    } finally {
      this.#snapshot?.content.close();
      await this.#store.close();
    }
  }

  async #execute(step: HistoryStep): Promise<void> {
    switch (step.type) {
      case 'commands':
        this.#apply(step.commands);
        return;
      case 'range':
        this.#compareRead(
          () => toStoreResult({ $case: 'range', range: this.#store.range(step.request, step.author) }),
          () => this.#model.range(step.request, step.author),
        );
        return;
      case 'read-transaction':
        this.#compareRead(
          () =>
            toStoreResult({
              $case: 'txn',
              txn: readAtOnce(this.#store.reads.transaction(step.request, step.author)),
            }),
          () => this.#model.readTransaction(step.request, step.author),
        );
        return;
      case 'remove-compacted':
        this.#store.removeCompacted(step.maxRecords);
        return;
      case 'tidy':
        for (let time = 0; time < step.times; time++) this.#store.tidy();
        return;
      case 'reopen':
        await this.#restart(step.crash);
        return;
      case 'sync':
        assert.equal(await this.#store.sync(), this.#engine.isPersistent ? this.#log.length : 0);
        return;
      case 'snapshot':
        await this.#readSnapshot();
        this.#snapshot = { content: this.#store.openSnapshot(), digest: this.#store.digest() };
        return;
      case 'install':
        await this.#install();
        return;
    }
  }

  /** Checks that the snapshot gives a store like the one at the time when it was opened. */
  async #readSnapshot(): Promise<void> {
    if (this.#snapshot === null) return;
    const { content, digest } = this.#snapshot;
    const copy = Store.open(new MemoryEngine());
    await copy.install(asSource(content.chunks()), noPause);
    content.close();
    this.#snapshot = null;
    assert.equal(copy.digest(), digest);
  }

  async #install(): Promise<void> {
    await this.#readSnapshot();
    const digest = this.#store.digest();
    const content = this.#store.openSnapshot();
    const chunks = [...content.chunks()];
    content.close();
    await this.#store.install(asSource(chunks), noPause);
    assert.equal(this.#store.digest(), digest);
    assert.equal(this.#store.appliedIndex, this.#log.length);
    this.#compareAll();
  }

  #apply(commands: readonly (HistoryCommand | null)[]): void {
    const first = this.#log.length;
    const expected: ModelOutcome[] = [];
    for (const command of commands) if (command !== null) this.#compareReserve(command.body);
    for (const [offset, command] of commands.entries()) {
      const index = first + offset + 1;
      const requestId = { member: 1n, sequence: index };
      const data = command === null ? null : encodeCommand({ requestId, ...command });
      this.#log.push({ index, term: 1, data });
      if (command !== null)
        expected.push(this.#model.execute(command.body, command.session, command.author, command.dateMs));
    }
    const results = this.#store.apply(this.#log.slice(first));
    assert.deepEqual(
      results.map(({ outcome }) => toModelOutcome(outcome)),
      expected,
    );
    assert.equal(this.#store.appliedIndex, this.#log.length);
    assert.equal(this.#store.revision, this.#model.revision);
    assert.equal(this.#store.compactedRevision, this.#model.compactedRevision);
    assert.deepEqual(this.#store.quotas.list(), this.#model.quotas);
  }

  /** The state machine only tells none from the other levels. Members tell all of them apart before they propose. */
  #compareReserve(body: CommandBody): void {
    if (outcomeOf(() => validateCommand(body)) !== undefined) return;
    const expected = this.#model.reserveOf(body);
    if (expected !== null) assert.equal(this.#store.reserveLevelOf(body), expected);
  }

  #compareRead(actual: () => object, expected: () => object): void {
    assert.deepEqual(outcomeOf(actual), outcomeOf(expected));
  }

  async #restart(crash: boolean): Promise<void> {
    await this.#readSnapshot();
    await (crash ? this.#engine.close() : this.#store.close());
    this.#engine = this.#reopen();
    this.#store = Store.open(this.#engine, this.#options);
    assert.ok(this.#store.appliedIndex <= this.#log.length);
    if (!crash) assert.equal(this.#store.appliedIndex, this.#log.length);
    // Apply the whole log again. The store must skip the entries that are applied already.
    const missing = this.#log.slice(this.#store.appliedIndex).filter(({ data }) => data !== null);
    assert.deepEqual(
      this.#store.apply(this.#log).map(({ index }) => index),
      missing.map(({ index }) => index),
    );
    this.#compareAll();
  }

  /** Compares all ranges at every readable revision. */
  #compareAll(): void {
    for (
      let revision = Math.max(1, this.#model.compactedRevision);
      revision <= this.#model.revision;
      revision++
    ) {
      const request = RangeRequest.create({ key: bytes('\x00'), rangeEnd: bytes('\x00'), revision });
      this.#compareRead(
        () => toStoreResult({ $case: 'range', range: this.#store.range(request, thisMember) }),
        () => this.#model.range(request),
      );
    }
    assert.deepEqual(this.#store.quotas.list(), this.#model.quotas);
    assert.deepEqual(new Map(this.#store.memberAttributes()), this.#model.members);
    const leases = [...this.#store.leases()].map(({ id, ttlSeconds, remainingMs }) => {
      return [id, { ttlSeconds, remainingMs }] as const;
    });
    assert.deepEqual(new Map(leases), this.#model.leases);
    for (const id of leaseIds) assert.deepEqual(this.#store.emptiedLease(id), this.#model.emptied.get(id));
    const { auth } = this.#store;
    assert.deepEqual(
      [auth.isEnabled, auth.revision],
      [this.#model.auth.isEnabled, this.#model.auth.revision],
    );
    for (const { id, keys, endDateMs, isShared } of this.#store.leases()) {
      assert.deepEqual(
        endDateMs === undefined ? undefined : { endDateMs, isShared },
        this.#model.wallClockEnds.get(id),
      );
      assert.deepEqual([...keys].sort(), this.#model.keysOf(id));
    }
    this.#compareLeaseUsers();
  }

  #compareLeaseUsers(): void {
    const { leaseUsers, wallClockEnds } = this.#model;
    for (const { id, user } of this.#store.leases()) assert.equal(user, leaseUsers.get(id));
    const keyless = [...leaseUsers].filter(([id]) => this.#model.keysOf(id).length === 0);
    for (const user of new Set(['', ...leaseUsers.values()])) {
      for (const isGranted of [true, false]) {
        const counted = keyless.filter(
          ([id, name]) => name === user && isGrantedLease({ id, ...wallClockEnds.get(id) }) === isGranted,
        );
        assert.equal(this.#store.keylessLeases(user, isGranted), counted.length);
      }
    }
  }

  /** After a complete compaction the engine must contain exactly the needed records. */
  #compareRecords(): void {
    while (!this.#store.removeCompacted(2)) {
      assert.equal(this.#store.revision, this.#model.revision);
    }
    const found = new Set<string>();
    const view = this.#engine.openView();
    for (const { header } of view.headers()) {
      const { key, modRevision, version } = decodeHeader(header);
      found.add(`${modRevision} ${key}${version === 0 ? ' deleted' : ''}`);
    }
    view.close();
    assert.deepEqual(found, this.#model.neededChanges());
  }
}
