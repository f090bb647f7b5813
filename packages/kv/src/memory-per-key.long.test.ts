/** Measures the sizes that docs/operating/sizing.md gives, and fails if one of them grows. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { KeyIndex } from './index/key-index.ts';
import { EmptiedLeases } from './leases/emptied-leases.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;
const count = 1_000_000;
const keyBytes = 30;
/** It outlives its test, because V8 could otherwise free it during a later measurement. */
const index = new KeyIndex();

async function usedBytes(): Promise<number> {
  // V8 frees array buffers in the background, and finishes that at the next collection.
  for (let pass = 0; pass < 3; pass += 1) {
    collectGarbage();
    await setImmediate();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

async function bytesEach(add: (number: number) => void): Promise<number> {
  const before = await usedBytes();
  for (let number = 0; number < count; number += 1) add(number);
  return ((await usedBytes()) - before) / count;
}

function report(context: TestContext, what: string, bytes: number, maxBytes: number): void {
  context.diagnostic(`${what}: ${bytes.toFixed(1)} bytes`);
  assert.ok(bytes > 0 && bytes <= maxBytes, `${what} takes ${bytes} bytes`);
}

test('the memory of a key and of its older versions', async (context) => {
  const keyOf = (number: number): string => String((number * 7_919) % count).padStart(keyBytes, '0');
  let revision = 0;
  const next = () => ({ modRevision: ++revision, createRevision: 1, version: 1, position: revision });
  const ofKey = await bytesEach((number) => index.insert(keyOf(number), next()));
  report(context, 'a key besides its own length', ofKey - keyBytes, 90);
  let ofVersions = 0;
  for (let older = 1; older <= 4; older += 1) {
    ofVersions += await bytesEach((number) =>
      index.append(index.get(keyOf(number)) ?? assert.fail(), next()),
    );
    report(context, `each of ${older} older versions`, ofVersions / older, 55);
  }
  assert.equal(index.versions, 5 * count);
});

test('the memory of the lease that a replaced version with a TTL leaves', async (context) => {
  const leases = new EmptiedLeases();
  const lease = { ttlSeconds: 60, endDateMs: 1_800_000_000_000 };
  const bytes = await bytesEach((number) => leases.add(BigInt(number + 1), lease, number + 1));
  report(context, 'in memory', bytes, 35);
  report(context, 'in the metadata', leases.bytes / count, 20);
});
