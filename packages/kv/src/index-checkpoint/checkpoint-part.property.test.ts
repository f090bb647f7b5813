import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { IndexLoader } from '../index/index-loader.ts';
import type { KeyVersion } from '../index/key-history.ts';
import { type KeyIndex, latestRevision } from '../index/key-index.ts';
import { KeyIndexBuilder } from '../index/key-index-builder.ts';
import { hashOf } from '../index/key-table.ts';
import { type Key, keysAfter, toBytes } from '../key-range.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { decodePart, PartWriter } from './checkpoint-part.ts';

/** The sizes at which the tables get another part or more shards. */
const edgeSizes = [0, 1, 40, 4096, 4097, 8192, 8193];
const runs = edgeSizes.length * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
/** Each pair has one hash. */
const collidingKeys = ['k1k6eh7q', 'k12j9xe8', 'k16lzg0f', 'k8lq18f'];
/** Each half of an id is zero once. */
const leaseIds = [7n, 1n << 32n, -1n];

type Write = KeyVersion & { readonly key: Key; readonly lease: bigint };
type Content = { readonly index: KeyIndex; readonly leases: LeaseTable };

/** Draws single values from fast-check, whose arrays of this size would take too long to shrink. */
class Random {
  readonly #numbers: Iterator<number, number>;

  constructor(seed: number) {
    const [numbers] = fc.sample(fc.infiniteStream(fc.noBias(fc.nat())), { seed, numRuns: 1 });
    this.#numbers = numbers as Iterator<number, number>;
  }

  integer(bound: number): number {
    return this.#numbers.next().value % bound;
  }

  chance(probability: number): boolean {
    return this.integer(1000) < probability * 1000;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.integer(items.length)] as Item;
  }
}

/** Draws the records of a store. */
class Writer {
  revision: number;
  readonly #random: Random;
  readonly #newest = new Map<Key, Write>();

  constructor(random: Random, revision: number) {
    this.#random = random;
    this.revision = revision;
  }

  /** One write for each key, then `count` for any of them, and long histories for a few. */
  writes(keys: readonly Key[], count: number): Write[] {
    if (keys.length === 0) return [];
    const hot = Array.from({ length: 4 }, () => this.#random.pick(keys));
    const more = Array.from({ length: count }, () =>
      this.#random.pick(this.#random.chance(0.3) ? hot : keys),
    );
    return [...keys, ...more].map((key) => this.#write(key));
  }

  #write(key: Key): Write {
    const modRevision = ++this.revision;
    const previous = this.#newest.get(key);
    const isDeletion = this.#random.chance(0.2);
    const write = {
      key,
      modRevision,
      createRevision: isDeletion ? 0 : previous?.createRevision || modRevision,
      version: isDeletion ? 0 : (previous?.version ?? 0) + 1,
      position: modRevision + 3,
      lease: isDeletion || this.#random.chance(0.8) ? 0n : this.#random.pick(leaseIds),
    };
    this.#newest.set(key, write);
    return write;
  }
}

/** Some keys are about as long as the longest list that shares an array. */
function drawKeys(random: Random, count: number, prefixes: readonly Key[]): Key[] {
  return Array.from({ length: count }, (_, number) => {
    const key = `${random.pick(prefixes)}${number}`;
    return random.chance(0.01) ? key.padEnd(random.pick([1024, 1025, 3000]), '\xfe') : key;
  });
}

function grantedLeases(): LeaseTable {
  const leases = new LeaseTable();
  for (const id of leaseIds) leases.grant(id, 60);
  return leases;
}

function build(writes: readonly Write[]): Content {
  const [builder, leases] = [new KeyIndexBuilder(), grantedLeases()];
  for (const write of writes) {
    builder.add(write.key, write);
    leases.attach(write.key, write.lease);
  }
  return { index: builder.build(), leases };
}

/** Writes a checkpoint with at most `versionsMax` versions in a part, and loads it. */
function reload(content: Content, versionsMax: number, reach: number | undefined): Content {
  const [loader, leases] = [new IndexLoader(), grantedLeases()];
  let part = new PartWriter(Infinity, versionsMax);
  for (const [key, history] of content.index.entriesAfter(null)) {
    part.add(key, content.leases.leaseOf(key), history, 0);
    while (part.isFull) {
      const { lastRevision } = part;
      decodePart(part.finish(0).bytes, loader, leases);
      part = new PartWriter(Infinity, versionsMax);
      part.add(key, content.leases.leaseOf(key), history, lastRevision);
    }
  }
  decodePart(part.finish(0).bytes, loader, leases);
  return { index: loader.finish(reach).build(), leases };
}

function apply({ index, leases }: Content, write: Write): void {
  const history = index.get(write.key);
  if (history === undefined) index.insert(write.key, write);
  else index.append(history, write);
  leases.attach(write.key, write.lease);
}

/** Returns the positions of the removed records. */
function compact({ index }: Content, keys: readonly Key[], revision: number): number[] {
  const removed: number[] = [];
  for (const key of keys) {
    const outcome = index.get(key)?.compact(revision, Infinity, (position) => removed.push(position));
    if (outcome === 'gone') index.delete(key);
  }
  return removed;
}

/** One line for each key in order, with its lease and all versions, which it finds by the key's bytes. */
function describe({ index, leases }: Content): string[] {
  const lines = [`${index.size} ${index.versions} ${index.sizeOf(keysAfter(null), Infinity)}`];
  for (const [key, { row }] of index.entriesAfter(null)) {
    const history = index.get(toBytes(key));
    assert.equal(history?.row, row, key);
    let line = `${key} ${leases.leaseOf(key)}`;
    for (let at = history.before(latestRevision); at !== null; at = history.before(at.modRevision)) {
      line += ` ${at.modRevision},${at.createRevision},${at.version},${at.position}`;
    }
    lines.push(line);
  }
  return lines;
}

test('the colliding keys have the same hashes', () => {
  assert.equal(new Set(collidingKeys.map(hashOf)).size, collidingKeys.length / 2);
});

for (let seed = 0; seed < runs; seed += 1) {
  test(`a loaded index equals one built from the records, also after writes and a compaction (seed ${seed})`, () => {
    const random = new Random(seed);
    const size = edgeSizes[seed] ?? random.integer(13_000);
    const keys = [...collidingKeys, ...drawKeys(random, size, ['\0', 'a/', 'z\xff'])].slice(0, size);
    // With an odd seed, the revisions outgrow 32 bits during the first writes.
    const writer = new Writer(random, seed % 2 === 0 ? 1 : 2 ** 32 - size - 500);
    const built = build(writer.writes(keys, 1500));
    // With a reach of one slot, many keys are in the overflow of the hash table.
    const loaded = reload(built, random.pick([3, 50, 4096]), seed % 3 === 0 ? 1 : undefined);
    assert.deepEqual(describe(loaded), describe(built));

    const added = drawKeys(random, 300, ['a/+', 'm']);
    for (const write of writer.writes([...added, ...keys.filter(() => random.chance(0.2))], 1000)) {
      for (const content of [loaded, built]) apply(content, write);
    }
    assert.deepEqual(describe(loaded), describe(built));

    const all = [...keys, ...added];
    const revision = writer.revision - random.integer(1000);
    assert.deepEqual(compact(loaded, all, revision), compact(built, all, revision));
    assert.deepEqual(describe(loaded), describe(built));
    for (const key of all) assert.equal(loaded.index.get(key)?.position, built.index.get(key)?.position);
  });
}
