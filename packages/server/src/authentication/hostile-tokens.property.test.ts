import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { SimpleTokens, type Tokens } from '@quorate/api';
import { ManualClock } from '@quorate/replica/testing';
import fc from 'fast-check';
import { anyCharacter } from '@quorate/protocol/testing';
import { JwtTokens } from './jwt-tokens.ts';

const numRuns = 300 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const clock = new ManualClock();

describe('whatever an unauthenticated caller sends as a token, nobody is logged in', () => {
  let directory: string;
  const members: Tokens[] = [];

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'quorate-tokens-'));
    const privateKeyFile = path.join(directory, 'key.pem');
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    await writeFile(privateKeyFile, privateKey.export({ type: 'pkcs8', format: 'pem' }));
    const key = randomBytes(32);
    const setting = { kind: 'jwt', signMethod: 'ES256', publicKeyFile: null, privateKeyFile } as const;
    members.push(
      new SimpleTokens({ keys: { current: () => key }, ttlMs: 60_000, clock }),
      await JwtTokens.open({ ...setting, ttlMs: 60_000 }, clock),
    );
  });

  after(() => rm(directory, { recursive: true }));

  test('texts, bytes, and parts that look like those of a JSON Web Token', async () => {
    const encoded = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');
    const claims = { username: fc.jsonValue(), revision: fc.jsonValue(), exp: fc.jsonValue() };
    const part = fc.oneof(
      fc.string(),
      fc.constant({ alg: 'ES256' }).map((header) => encoded(Buffer.from(JSON.stringify(header)))),
      fc
        .oneof(fc.record(claims, { requiredKeys: [] }), fc.jsonValue())
        .map((value) => encoded(Buffer.from(JSON.stringify(value)))),
      fc.uint8Array({ maxLength: 100 }).map(encoded),
    );
    const token = fc.oneof(
      fc.string({ unit: anyCharacter, maxLength: 300 }),
      fc.uint8Array({ maxLength: 200 }).map(encoded),
      fc.array(part, { minLength: 2, maxLength: 4 }).map((parts) => parts.join('.')),
    );
    const property = fc.asyncProperty(token, async (text) => {
      for (const member of members) assert.equal(await member.verify(text), null);
    });
    await fc.assert(property, { numRuns });
  });

  test('a token with one character changed, removed or added says nothing new', async () => {
    const claims = { user: 'alice', revision: 7 };
    for (const member of members) {
      const token = await member.issue(claims);
      assert.deepEqual(await member.verify(token), claims);
      const property = fc.asyncProperty(
        fc.nat(token.length),
        fc.nat(1),
        fc.string({ maxLength: 1 }),
        async (at, removed, added) => {
          const changed = token.slice(0, at) + added + token.slice(at + removed);
          const read = await member.verify(changed);
          // Some spellings of a signature mean the same.
          if (read !== null) assert.deepEqual(read, claims);
        },
      );
      await fc.assert(property, { numRuns });
    }
  });
});
