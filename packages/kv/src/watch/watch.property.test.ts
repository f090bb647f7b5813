import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Event,
  type KeyValue,
  RangeRequest,
  WatchCreateRequest,
  WatchCreateRequest_FilterType as FilterType,
} from '@quorate/protocol';
import fc from 'fast-check';
import type { CommandBody } from '../commands/command.ts';
import type { KeyRange } from '../key-range.ts';
import { StoreError } from '../store-error.ts';
import { commandBody } from '../testing/arbitraries.ts';
import { bytes, StoreDriver, text } from '../testing/store-driver.ts';
import type { WatchNotice } from './watch-notice.ts';
import type { WatchStream } from './watch-stream.ts';
import type { Watcher } from './watcher.ts';

type Happening =
  | { readonly type: 'command'; readonly body: CommandBody }
  | {
      readonly type: 'create';
      readonly stream: number;
      readonly request: WatchCreateRequest;
      readonly ago: number;
    }
  | { readonly type: 'cancel' | 'take'; readonly stream: number; readonly count: number }
  | { readonly type: 'progress' | 'tell-progress'; readonly stream: number }
  | { readonly type: 'feed' | 'remove-compacted' };

const stream = fc.integer({ min: 0, max: 1 });
const key = fc.constantFrom('a', 'b', 'aa', '\x00', '\xff').map(bytes);
const rangeEnd = fc.constantFrom('', '', '\x00', 'b', 'c', '\xff').map(bytes);
const request = fc
  .record({
    key,
    rangeEnd,
    prevKv: fc.boolean(),
    progressNotify: fc.boolean(),
    filters: fc.subarray([FilterType.NOPUT, FilterType.NODELETE], { maxLength: 1 }),
  })
  .map((fields) => WatchCreateRequest.create(fields));

const happening: fc.Arbitrary<Happening> = fc.oneof(
  { weight: 10, arbitrary: commandBody.map((body) => ({ type: 'command', body }) as const) },
  {
    weight: 3,
    arbitrary: fc.record({
      type: fc.constant('create' as const),
      stream,
      request,
      // The distance of its start before the current revision (negative: after it); NaN for no start revision.
      ago: fc.oneof(fc.constant(Number.NaN), fc.integer({ min: -3, max: 12 })),
    }),
  },
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constantFrom('cancel' as const, 'take' as const, 'take' as const, 'take' as const),
      stream,
      count: fc.integer({ min: 0, max: 6 }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({ type: fc.constantFrom('progress' as const, 'tell-progress' as const), stream }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constantFrom('feed' as const, 'feed' as const, 'remove-compacted' as const),
    }),
  },
);

/** The events that one watcher has received. */
type Recipient = {
  readonly watcher: Watcher;
  /** The first revision that it may receive. */
  readonly start: number;
  readonly told: Told[];
  /** It has received all events up to here. */
  seen: number;
  isOver: boolean;
};

type Told = {
  readonly revision: number;
  readonly key: string;
  readonly what: string;
  readonly previous: string;
};

class Run {
  readonly #driver: StoreDriver;
  readonly #streams: WatchStream[];
  readonly #recipients: Map<bigint, Recipient>[] = [new Map(), new Map()];
  readonly #all: Recipient[] = [];
  /** The real changes, from a comparison of the store's content before and after each revision. */
  readonly #past: Told[] = [];

  constructor(bufferMaxBytes: number, totalMaxBytes: number, maxChanges: number) {
    this.#driver = StoreDriver.withOptions({
      commitMaxEntries: 3,
      watch: { bufferMaxBytes, totalMaxBytes, slice: { maxChanges, maxBytes: 1_000_000 } },
    });
    this.#streams = [0, 1].map(() => this.#driver.store.watch(() => undefined));
  }

  happen(event: Happening): void {
    switch (event.type) {
      case 'command':
        this.#execute(event.body);
        return;
      case 'create': {
        const { revision } = this.#driver.store;
        const start = Number.isNaN(event.ago) ? 0 : Math.max(1, revision + 1 - event.ago);
        this.#streams[event.stream]?.create({ ...event.request, startRevision: start });
        return;
      }
      case 'cancel':
        this.#streams[event.stream]?.cancel(BigInt(event.count));
        return;
      case 'take':
        for (let taken = 0; taken < event.count; taken += 1) this.#take(event.stream);
        return;
      case 'progress':
        this.#streams[event.stream]?.requestProgress();
        return;
      case 'tell-progress':
        this.#streams[event.stream]?.tellProgress();
        return;
      case 'feed':
        this.#driver.store.feedWatchers();
        return;
      case 'remove-compacted':
        this.#driver.store.removeCompacted(3);
        return;
    }
  }

  /** Delivers all events, and compares them with the real changes. */
  finish(): void {
    do {
      for (const [index] of this.#streams.entries()) while (this.#take(index));
    } while (this.#driver.store.feedWatchers() || this.#streams.some(({ isEmpty }) => !isEmpty));
    const { revision } = this.#driver.store;
    for (const recipient of this.#all) {
      this.#compare(recipient, recipient.isOver ? recipient.seen : revision);
    }
  }

  #execute(body: CommandBody): void {
    const before = this.#driver.store.revision;
    try {
      this.#driver.execute(body);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
    // The end of several leases makes a revision for each.
    for (let revision = before + 1; revision <= this.#driver.store.revision; revision += 1)
      this.#note(revision);
  }

  #note(revision: number): void {
    const old = this.#state(revision - 1);
    const now = this.#state(revision);
    for (const [name, { modRevision, value }] of now) {
      if (modRevision !== revision) continue;
      this.#past.push({ revision, key: name, what: `put ${text(value)}`, previous: describe(old.get(name)) });
    }
    for (const [name, kv] of old) {
      if (!now.has(name)) this.#past.push({ revision, key: name, what: 'delete', previous: describe(kv) });
    }
  }

  #state(revision: number): Map<string, KeyValue> {
    const all = RangeRequest.create({ key: bytes('\x00'), rangeEnd: bytes('\x00'), revision });
    return new Map(this.#driver.store.range(all).kvs.map((kv) => [text(kv.key), kv]));
  }

  #take(index: number): boolean {
    const notice = this.#streams[index]?.take() ?? null;
    if (notice === null) return false;
    this.#hear(this.#recipients[index] as Map<bigint, Recipient>, notice);
    return true;
  }

  #hear(recipients: Map<bigint, Recipient>, notice: WatchNotice): void {
    switch (notice.type) {
      case 'created': {
        const { watcher } = notice;
        assert.ok(!recipients.has(watcher.id), 'an id is in use once at a time');
        const start = watcher.startRevision === 0 ? notice.revision + 1 : watcher.startRevision;
        const recipient = { watcher, start, told: [], seen: start - 1, isOver: false };
        recipients.set(watcher.id, recipient);
        this.#all.push(recipient);
        return;
      }
      case 'refused':
      case 'forbidden':
      case 'login-ended':
        return;
      case 'events':
        this.#hearEvents(recipients.get(notice.watcher.id), notice.events, notice.revision);
        return;
      case 'progress':
        for (const recipient of recipients.values()) {
          if (notice.watcher !== null && notice.watcher !== recipient.watcher) continue;
          assert.ok(
            notice.revision >= recipient.watcher.startRevision,
            'there is no progress before the start',
          );
          this.#sees(recipient, notice.revision);
        }
        return;
      case 'cancelled':
      case 'compacted': {
        const recipient = recipients.get(notice.watcher.id);
        assert.ok(recipient !== undefined, 'only who was created ends');
        if (notice.type === 'compacted') {
          assert.ok(recipient.seen + 1 < notice.compactedRevision, 'what could be told is told');
        }
        recipient.isOver = true;
        recipients.delete(notice.watcher.id);
        return;
      }
    }
  }

  #hearEvents(recipient: Recipient | undefined, events: readonly Event[], revision: number): void {
    assert.ok(recipient !== undefined, 'events come to who was created');
    for (const { type, kv, prevKv } of events) {
      assert.ok(kv !== undefined && kv.modRevision > recipient.seen, 'what was told comes no more');
      assert.ok(kv.modRevision >= (recipient.told.at(-1)?.revision ?? 0), 'what came first is told first');
      const what = type === 0 ? `put ${text(kv.value)}` : 'delete';
      const previous = describe(prevKv);
      recipient.told.push({ revision: kv.modRevision, key: text(kv.key), what, previous });
    }
    this.#sees(recipient, revision);
  }

  /** Checks that all changes up to `revision` were received. */
  #sees(recipient: Recipient, revision: number): void {
    recipient.seen = Math.max(recipient.seen, revision);
    this.#compare(recipient, revision);
  }

  #compare({ watcher, start, told }: Recipient, until: number): void {
    const expected = this.#past
      .filter(({ revision }) => revision >= start && revision <= until)
      .filter(({ key: name }) => isIn(name, watcher.range))
      .filter(({ what }) => (what === 'delete' ? watcher.wantsDeletions : watcher.wantsPuts))
      .map((each) => (watcher.wantsPrevious ? each : { ...each, previous: '' }))
      .toSorted(byRevisionAndKey);
    const sorted = told.toSorted(byRevisionAndKey);
    const { compactedRevision } = this.#driver.store;
    assert.deepEqual(
      sorted.map((each, index) => {
        // The previous state may have been compacted before the event was sent.
        const mayLackPrevious = each.revision - 1 < compactedRevision && each.previous === '';
        return mayLackPrevious ? { ...each, previous: expected[index]?.previous } : each;
      }),
      expected,
    );
  }
}

function describe(kv: KeyValue | undefined): string {
  return kv === undefined
    ? ''
    : `${text(kv.value)}@${kv.modRevision}, ${kv.version} from ${kv.createRevision}`;
}

function byRevisionAndKey(a: Told, b: Told): number {
  return a.revision - b.revision || (a.key < b.key ? -1 : 1);
}

function isIn(name: string, { start, end }: KeyRange): boolean {
  return name >= start && (end === null || name < end);
}

test('a watcher receives all changes from its start on, once and in order', () => {
  fc.assert(
    fc.property(
      fc.array(happening, { maxLength: 60, size: 'max' }),
      fc.constantFrom(1, 1_500, 1_000_000),
      fc.constantFrom(1, 1_500, 1_000_000),
      fc.integer({ min: 1, max: 4 }),
      (happenings, bufferMaxBytes, totalMaxBytes, maxChanges) => {
        const run = new Run(bufferMaxBytes, totalMaxBytes, maxChanges);
        for (const event of happenings) run.happen(event);
        run.finish();
      },
    ),
    { numRuns: 125 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1) },
  );
});
