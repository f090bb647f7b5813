import assert from 'node:assert/strict';
import test from 'node:test';
import { detect } from './detect.ts';
import { mutationNamed } from './mutations.ts';

/** Some of each package, and two of the cluster version; `npm run mutations` tries all. */
const handful = [
  'old-term-committed-by-counting',
  'read-without-round',
  'forwarded-read-before-own-entry',
  'vote-not-restored',
  'revision-not-restored',
  'sequence-starts-over',
  'session-with-low-version',
  'raise-without-delay',
];

for (const name of handful) {
  test(`caught: ${name}`, async () => {
    const mutation = mutationNamed(name);
    const detection = await detect(mutation, mutation.detectors[0]);
    assert.equal(detection.type, 'caught', JSON.stringify(detection));
  });
}
