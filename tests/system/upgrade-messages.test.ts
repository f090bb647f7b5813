// A program that writes a message as an object knows only the fields of its release, so new fields must be optional.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as current from '@quorate/protocol';
import { earlierReleases, missingRelease, Release } from './harness/releases.ts';

for (const { commit } of earlierReleases) {
  test(`the messages of ${commit} are encoded alike`, { skip: missingRelease(commit) }, async () => {
    const old = codecsOf(await (await Release.of(commit)).import('protocol'));
    const now = new Map(codecsOf(current));
    assert.ok(old.length > 100);
    const differences = old.flatMap(([name, codec]) => {
      const encode = (by) => Buffer.from(by.encode(codec.create()).finish());
      try {
        assert.deepEqual(encode(now.get(name)), encode(codec));
        return [];
      } catch (error) {
        return `${name}: ${error.message}`;
      }
    });
    assert.deepEqual(differences, []);
  });
}

/** The codecs of a module and of its namespaces, with their names. */
function codecsOf(module, prefix = '') {
  return Object.entries(module).flatMap(([name, value]) => {
    if (value?.[Symbol.toStringTag] === 'Module') return codecsOf(value, `${prefix}${name}.`);
    return value?.encode && value.create ? [[prefix + name, value]] : [];
  });
}
