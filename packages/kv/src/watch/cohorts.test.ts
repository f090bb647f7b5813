import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WatchCreateRequest_FilterType as FilterType } from '@quorate/protocol';
import fc from 'fast-check';
import { encodeCommand } from '../commands/command.ts';
import type { StoredRecord } from '../engine/engine.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { Store } from '../store.ts';
import type { StoreOptions } from '../store-options.ts';
import { asSource, chunksOf, noPause } from '../testing/snapshot-source.ts';
import { deleteRequest, operation, StoreDriver } from '../testing/store-driver.ts';
import { WatchDriver } from '../testing/watch-driver.ts';

class CountingEngine extends MemoryEngine {
  reads = 0;

  override read(position: number): StoredRecord | null {
    this.reads += 1;
    return super.read(position);
  }
}

type ModelChange = {
  readonly key: string;
  readonly revision: number;
  /** Null for a deletion. */
  readonly value: string | null;
  readonly previous: ModelChange | undefined;
};

/** A store, and a plain list of its changes as the model. */
class History {
  readonly engine = new CountingEngine();
  readonly driver: StoreDriver;
  readonly store: Store;
  readonly changes: ModelChange[] = [];
  readonly #current = new Map<string, ModelChange>();

  constructor(options: StoreOptions = {}) {
    this.store = Store.open(this.engine, options);
    this.driver = new StoreDriver(this.store);
  }

  /** Changes keys in one transaction, in this order. Those in `deleted` are deleted. */
  write(keys: readonly string[], deleted: readonly string[] = []): void {
    const revision = this.store.revision + 1;
    const success = keys.map((key) => {
      const value = deleted.includes(key) ? null : `${revision}`;
      const change = { key, revision, value, previous: this.#current.get(key) };
      if (value !== null || change.previous !== undefined) this.changes.push(change);
      if (value === null) this.#current.delete(key);
      else this.#current.set(key, change);
      return value === null ? operation.delete(key) : operation.put(key, value);
    });
    this.driver.txn({ success });
  }

  /** Makes revisions that change only keys from `n` to before `o`. */
  noise(revisions: number): this {
    for (let count = 0; count < revisions; count += 1) this.write([`n${count % 50}`]);
    return this;
  }

  /** Feeds the watchers until `watch` has an event, and returns the number of steps. */
  stepsUntilEvent(watch: WatchDriver): number {
    let steps = 0;
    for (; eventsOf(watch.queued()).length === 0; steps += 1) {
      assert.ok(steps < 10_000, 'the event arrives');
      this.store.feedWatchers();
    }
    return steps;
  }

  /** A stream with watchers of all noise, whose starts are spread over the first `revisions`. */
  scanners(count: number, revisions: number): WatchDriver {
    const watch = new WatchDriver(this.store);
    for (let index = 0; index < count; index += 1) {
      const startRevision = 2 + Math.floor((((index * 37) % count) * revisions) / count);
      watch.create('n', { rangeEnd: 'o', startRevision, filters: [FilterType.NOPUT] });
    }
    return watch;
  }
}

function eventsOf(notices: readonly string[]): string[] {
  return notices.flatMap((notice) => notice.split(/ events@\d+: /)[1]?.split(', ') ?? []);
}

const keys = ['a', 'aa', 'ab', 'b', 'ba', 'c'];
const write = fc.record({
  keys: fc.shuffledSubarray(keys, { minLength: 1 }),
  deleted: fc.subarray(keys, { maxLength: 3 }),
  noise: fc.integer({ min: 0, max: 40 }),
});
const request = fc.record({
  key: fc.constantFrom('a', 'aa', 'b'),
  // The last two include the noise, so their watchers must scan.
  rangeEnd: fc.constantFrom('', 'bb', 'd', 'o', '\x00'),
  prevKv: fc.boolean(),
  filters: fc.subarray([FilterType.NOPUT, FilterType.NODELETE], { maxLength: 1 }),
});
const share = fc.integer({ min: 0, max: 8 }).map((eighths) => eighths / 8);
const happening = fc.oneof(
  { weight: 2, arbitrary: fc.record({ write }) },
  { weight: 4, arbitrary: fc.record({ request, share }) },
  { weight: 1, arbitrary: fc.record({ compaction: share }) },
  { weight: 8, arbitrary: fc.constantFrom('feed' as const, 'feed' as const, 'take' as const) },
);

type Request = (typeof request extends fc.Arbitrary<infer Value> ? Value : never) & { startRevision: number };
type Client = { readonly watch: WatchDriver; readonly request: Request; readonly notices: string[] };

function assertAsModel({ changes, store }: History, { request: wanted, notices }: Client): void {
  const { key: start, rangeEnd, startRevision, filters, prevKv } = wanted;
  const isIn = (key: string): boolean =>
    rangeEnd === '' ? key === start : key >= start && (rangeEnd === '\x00' || key < rangeEnd);
  const expected = changes
    .filter(({ key, revision }) => isIn(key) && revision >= startRevision)
    .filter(({ value }) => !filters.includes(value === null ? FilterType.NODELETE : FilterType.NOPUT));
  const events = eventsOf(notices);
  const described = expected.map(({ key, revision, value, previous }, index) => {
    const event = value === null ? `delete ${key}@${revision}` : `put ${key}=${value}@${revision}`;
    // The previous state may have been compacted before the event was sent.
    const isPreviousGone = revision <= store.compactedRevision && events[index] === event;
    const hasPrevious = prevKv && previous !== undefined && !isPreviousGone;
    return hasPrevious ? `${event} after ${previous.value}@${previous.revision}` : event;
  });
  const compacted = /compacted (\d+)/.exec(notices.at(-1) ?? '');
  assert.deepEqual(events, compacted === null ? described : described.slice(0, events.length));
  if (compacted !== null) {
    const last = expected[events.length - 1]?.revision ?? startRevision - 1;
    assert.ok(last + 1 < Number(compacted[1]), 'only a watcher that lacks a compacted revision ends');
    assert.notEqual(expected[events.length]?.revision, last, 'a revision is not split');
  }
  let told = 0;
  for (const notice of notices) {
    told += eventsOf([notice]).length;
    const reached = Number(/(?:events|progress)@(\d+)/.exec(notice)?.[1] ?? 0);
    assert.ok(reached < (expected[told]?.revision ?? Infinity), 'progress follows all earlier events');
  }
}

test('the index and the scan give the events of the model, also beside writes, compactions and slow readers', () => {
  fc.assert(
    fc.property(
      fc.array(write, { minLength: 8, maxLength: 16 }),
      fc.array(happening, { maxLength: 40, size: 'max' }),
      fc.integer({ min: 1, max: 6 }),
      fc.constantFrom(1, 1_000_000),
      (writes, happenings, maxChanges, bufferMaxBytes) => {
        const slice = { maxChanges, maxBytes: 1_000_000 };
        const history = new History({ commitMaxEntries: 3, watch: { bufferMaxBytes, slice } });
        const { store } = history;
        const clients: Client[] = [];
        const take = (): void => {
          for (const { watch, notices } of clients) notices.push(...watch.queued());
        };
        for (const each of [...writes.map((one) => ({ write: one })), ...happenings]) {
          if (each === 'feed') store.feedWatchers();
          else if (each === 'take') take();
          else if ('write' in each)
            history.noise(each.write.noise).write(each.write.keys, each.write.deleted);
          else if ('request' in each) {
            const wanted = { ...each.request, startRevision: Math.ceil(each.share * store.revision) || 1 };
            const watch = new WatchDriver(store);
            watch.create(wanted.key, wanted);
            watch.stream.requestProgress();
            clients.push({ watch, request: wanted, notices: [] });
          } else {
            const revision = Math.floor((each.compaction * store.revision) / 2);
            if (revision > store.compactedRevision) history.driver.compact(revision);
            store.removeCompacted(1000);
          }
        }
        do take();
        while (store.feedWatchers() || clients.some(({ watch }) => !watch.stream.isEmpty));
        for (const client of clients) assertAsModel(history, client);
      },
    ),
    { numRuns: 100 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1) },
  );
});

const smallSlices: StoreOptions = { watch: { slice: { maxChanges: 2, maxBytes: 1_000_000 } } };

test('quiet watchers with overlapping ranges read only their own changes, and get each once', () => {
  const history = new History();
  history.write(['b', 'a']);
  history.noise(5000).write(['a'], ['a']);
  const watch = new WatchDriver(history.store);
  for (const rangeEnd of ['', 'b', 'c']) watch.create('a', { rangeEnd, startRevision: 2 });
  history.engine.reads = 0;
  assert.deepEqual(watch.told().slice(3).toSorted(), [
    '0 events@5003: put a=2@2, delete a@5003',
    '1 events@5003: put a=2@2, delete a@5003',
    '2 events@5003: put b=2@2, put a=2@2, delete a@5003',
  ]);
  assert.ok(history.engine.reads < 30, `${history.engine.reads} reads`);
});

test('a watcher that uses the index ends only if a change that it lacks is compacted', () => {
  for (const [compacted, rest] of [
    [204, ['0 events@204: put a=204@204']],
    [205, ['0 compacted 205']],
  ] as const) {
    const history = new History(smallSlices);
    for (const noise of [0, 0, 200]) history.noise(noise).write(['a']);
    const watch = new WatchDriver(history.store);
    watch.create('a', { startRevision: 2 });
    history.store.feedWatchers();
    assert.deepEqual(eventsOf(watch.queued()), ['put a=2@2', 'put a=3@3']);
    history.noise(1).driver.compact(compacted);
    history.store.removeCompacted(1000);
    assert.deepEqual(watch.told(), rest);
  }
});

test('a watcher that joins a cohort after its search gets the changes of its own keys', () => {
  const history = new History(smallSlices);
  for (const noise of [0, 0, 200]) history.noise(noise).write(['a']);
  history.write(['b']);
  const watch = new WatchDriver(history.store);
  watch.create('a', { startRevision: 2 });
  history.store.feedWatchers();
  watch.create('b', { startRevision: 204 });
  assert.deepEqual(eventsOf(watch.told()), ['put a=2@2', 'put a=3@3', 'put a=204@204', 'put b=205@205']);
});

test('found positions are not used after a snapshot installation', async () => {
  const [behind, ahead] = [new History(smallSlices), new History()];
  for (const history of [behind, ahead]) for (const noise of [0, 0, 200]) history.noise(noise).write(['a']);
  ahead.noise(100).write(['a']);
  const watch = new WatchDriver(behind.store);
  watch.create('a', { startRevision: 2 });
  behind.store.feedWatchers();
  await behind.store.install(asSource(chunksOf(ahead.store.openSnapshot())), noPause);
  assert.deepEqual(eventsOf(watch.told()), ['put a=2@2', 'put a=3@3', 'put a=204@204', 'put a=305@305']);
});

test('a long search takes turns with others, and misses no write and no watcher that come meanwhile', () => {
  const history = new History();
  for (let part = 0; part < 400; part += 1)
    history.write(Array.from({ length: 100 }, (_, index) => `k${part}/${index}`));
  history.write(['k9', 'k0', 'z']);
  history.noise(5000);
  for (const isJoined of [false, true]) {
    const startRevision = 402;
    const clients = ['k', 'z'].map((key) => ({
      watch: new WatchDriver(history.store),
      request: { key, rangeEnd: key === 'k' ? 'l' : '', startRevision, prevKv: false, filters: [] },
      notices: [] as string[],
    }));
    const [searching, joining] = clients as [Client, Client];
    searching.watch.create('k', searching.request);
    history.engine.reads = 0;
    history.store.feedWatchers();
    history.write(['k0/0', 'k99/0']);
    const recent = new WatchDriver(history.store);
    recent.create('k0/0', { startRevision: history.store.revision });
    assert.ok(history.stepsUntilEvent(recent) <= 2);
    assert.deepEqual(eventsOf(searching.watch.queued()), [], 'the search has not ended');
    if (isJoined) joining.watch.create('z', joining.request);
    for (const client of isJoined ? clients : [searching]) {
      client.notices.push(...client.watch.told());
      assertAsModel(history, client);
    }
    assert.ok(history.engine.reads < 100, `${history.engine.reads} reads`);
  }
});

test('watchers that must scan share a few passes over the history', () => {
  const history = new History().noise(30_000);
  history.write(['n0'], ['n0']);
  const watch = history.scanners(100, 30_000);
  history.engine.reads = 0;
  assert.deepEqual(eventsOf(watch.told()), Array(100).fill('delete n0@30002'));
  assert.ok(history.engine.reads < 3 * 30_000, `${history.engine.reads} reads`);
});

for (const [large, keysPerRevision, value] of [
  ['many keys', 20, ''],
  ['large values', 1, 'x'.repeat(2_000)],
] as const) {
  test(`watchers also share a few passes over revisions with ${large}`, () => {
    const history = new History({
      watch: { slice: { maxChanges: keysPerRevision > 1 ? 64 : 1024, maxBytes: 8_000 * keysPerRevision } },
    });
    const success = Array.from({ length: keysPerRevision }, (_, index) => operation.put(`n${index}`, value));
    for (let count = 0; count < 1_000; count += 1) history.driver.txn({ success });
    history.driver.txn({ success: [operation.delete('n0')] });
    const watch = history.scanners(50, 1_000);
    history.engine.reads = 0;
    assert.deepEqual(eventsOf(watch.told()), Array(50).fill('delete n0@1002'));
    assert.ok(history.engine.reads < 4 * 1_000 * keysPerRevision, `${history.engine.reads} reads`);
  });
}

test('synced watchers, watchers that are a little behind, and writes do not wait for the oldest', () => {
  const history = new History({ deletionSliceKeys: 4 }).noise(20_000);
  const { store } = history;
  const synced = new WatchDriver(store);
  synced.create('a', { rangeEnd: 'b' });
  history.scanners(100, 10_000);
  for (let step = 0; step < 5; step += 1) store.feedWatchers();

  history.engine.reads = 0;
  history.write(Array.from({ length: 10 }, (_, index) => `a${index}`));
  assert.equal(history.stepsUntilEvent(synced), 0);
  assert.equal(history.engine.reads, 0, 'a write reads nothing for watchers that are behind');

  const recent = new WatchDriver(store);
  recent.create('a0', { rangeEnd: '\x00', startRevision: store.revision - 600, filters: [] });
  for (let step = 0; step < 6; step += 1) store.feedWatchers();
  assert.equal(eventsOf(recent.queued()).length, 600 + 10);

  // The next entry waits until the synced watchers have read a large deletion.
  const body = { $case: 'deleteRange', deleteRange: deleteRequest('a', 'b') } as const;
  const index = store.appliedIndex + 1;
  const data = encodeCommand({ requestId: { member: 1n, sequence: index }, body });
  history.engine.reads = 0;
  store.apply([{ index, term: 1, data }]);
  assert.equal(eventsOf(synced.queued()).length, 10);
  assert.ok(history.engine.reads < 100, `${history.engine.reads} reads`);
  assert.equal(store.feedWatchers(), true, 'the oldest are still behind');
});
