import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isCheckable, PasswordHashes } from './password-hash.ts';

/** Hashes that take no time. */
const cheap = { cost: 1 };

test('the right password is recognized, and no other', async () => {
  const hashes = new PasswordHashes(cheap);
  const hash = await hashes.hash('Pässwort 🔑');
  assert.notEqual(await hashes.hash('Pässwort 🔑'), hash, 'equal passwords have different hashes');
  assert.equal(await hashes.verify({ user: 'alice', password: 'Pässwort 🔑', hash }), true);
  for (const password of ['', 'Pässwort', 'pässwort 🔑', hash]) {
    assert.equal(await hashes.verify({ user: 'alice', password, hash }), false, password);
  }
});

test('a hash says its cost, so that it is valid after the cost was raised', async () => {
  const hash = await new PasswordHashes(cheap).hash('secret');
  assert.match(hash, /^\$scrypt\$ln=1,r=8,p=1\$[\w+/]{22}\$[\w+/]{43}$/);
  const raised = new PasswordHashes();
  assert.equal(await raised.verify({ user: 'alice', password: 'secret', hash }), true);
  assert.match(await raised.hash('secret'), /^\$scrypt\$ln=15,/);
});

test('an empty password matches its own hash, and not a user without a password', async () => {
  const hashes = new PasswordHashes(cheap);
  const hash = await hashes.hash('');
  assert.equal(await hashes.verify({ user: 'alice', password: '', hash }), true);
  assert.equal(await hashes.verify({ user: 'alice', password: 'a', hash }), false);
  assert.equal(await hashes.verify({ user: 'alice', password: '', hash: null }), false);
});

test('a user who does not exist costs as much as one who does, and the queue has an end', async () => {
  const hash = await new PasswordHashes(cheap).hash('secret');
  for (const stored of [hash, null]) {
    const hashes = new PasswordHashes(cheap);
    const log = (user: string) => hashes.verify({ user, password: 'wrong', hash: stored });
    const checks = Array.from({ length: 66 }, (_, number) => log(`user ${number}`));
    await assert.rejects(log('one more'), { code: 'too-many-passwords' });
    assert.deepEqual(new Set(await Promise.all(checks)), new Set([false]));
    assert.equal(await log('one more'), false);
  }
});

test('clients that log in together with the same password take one place', async () => {
  const hashes = new PasswordHashes(cheap);
  const credentials = { user: 'alice', password: 'secret', hash: await hashes.hash('secret') };
  const checks = Array.from({ length: 1000 }, () => hashes.verify({ ...credentials }));
  assert.deepEqual(new Set(await Promise.all(checks)), new Set([true]));
});

test('only whole hashes with a bearable cost are checked', () => {
  const withCost = (cost: string): string => `$2a$${cost}$${'.'.repeat(53)}`;
  assert.deepEqual(['03', '04', '16', '17', '32'].map(withCost).map(isCheckable), [
    false,
    true,
    true,
    false,
    false,
  ]);
  const scrypt = `$scrypt$ln=99,r=8,p=1$${'A'.repeat(22)}$${'A'.repeat(43)}`;
  for (const hash of ['', withCost('04').slice(0, -1), scrypt]) assert.equal(isCheckable(hash), false);
});

test('a check that would end after its deadline is refused', async () => {
  let nowMs = 0;
  const hash = `$2a$10$${'.'.repeat(53)}`;
  const slowHash = async (): Promise<string> => {
    await new Promise((resolve) => setImmediate(resolve));
    nowMs += 200;
    return hash;
  };
  const bcrypt = { hash: slowHash, endIdle: async () => undefined };
  const hashes = new PasswordHashes({ ...cheap, bcrypt, clock: { monotonicMs: () => nowMs } });
  const check = (user: string, timeoutMs: number): Promise<boolean> =>
    hashes.verify({ user, password: 'secret', hash, deadlineMs: nowMs + timeoutMs });
  const checks = Array.from({ length: 50 }, (_, number) => check(`user ${number}`, 60_000));
  await checks[10];
  await assert.rejects(check('impatient', 5000), { code: 'too-many-passwords' });
  assert.equal(await check('patient', 60_000), true);
});
