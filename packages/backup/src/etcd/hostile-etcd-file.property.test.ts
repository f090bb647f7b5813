import { test } from 'node:test';
import { StorageError } from '@quorate/storage';
import fc from 'fast-check';
import { changeMeta, imported, realSnapshot } from '../testing/etcd-files.ts';

const numRuns = 20 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const pageBytes = 4096;

test('whatever is changed in a database of etcd, it is refused, or gives a store that can be read', async () => {
  // Without its checksum, which would catch everything.
  const original = realSnapshot('3.4').subarray(0, -32);
  // Most bytes are padding, or the letters of one large value.
  const anywhere = [...original.toString('latin1').matchAll(/[^\0x]/g)].map(({ index }) => index);
  const offset = fc.oneof(
    fc.nat(anywhere.length - 1).map((at) => anywhere[at] ?? 0),
    fc.tuple(fc.nat(original.length / pageBytes - 1), fc.nat(95)).map(([page, at]) => page * pageBytes + at),
  );
  const changes = fc.array(fc.tuple(offset, fc.oneof(fc.nat(16), fc.nat(255))), {
    minLength: 1,
    maxLength: 4,
  });
  const property = fc.asyncProperty(changes, async (list) => {
    const bytes = Buffer.from(original);
    for (const [at, value] of list) bytes[at] = value;
    changeMeta(bytes, pageBytes, () => undefined);
    try {
      (await imported(bytes)).driver.store.digest();
    } catch (error) {
      if (!(error instanceof StorageError && ['damaged', 'newer-format'].includes(error.code))) throw error;
    }
  });
  await fc.assert(property, { numRuns });
});
