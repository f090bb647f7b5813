import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PasswordHashes } from '@quorate/api';
import { BcryptThreads } from './bcrypt-threads.ts';

/** Passwords with the hashes that etcd 3.4 and 3.7 stored for them, with `--bcrypt-cost 4`. */
const fromEtcd = {
  plain: ['secret', '$2a$04$RFBkQzToJM1l4Bbr5wqineAcXNMteQ14DSM5XrwHsOA4tfgCZLI5y'],
  unicode: ['Pässwort 🔑', '$2a$04$SFjlkYBW5R2K2MSXhbDA3urouPDfusMsuuwzUwTRU68KdwZ6UH0ae'],
  zeroByte: ['a\0b', '$2a$04$ZWUB2tgNHyRqA566nb3FR.SKWddlHYgPerNtrf9FV22ReyoC5TOhm'],
  longest: ['b'.repeat(72), '$2a$04$/AuWC5LjBk5I1fmvgoYfYOFmEWMf7DQcGxTRa7PVmDXDTDAYP0m1m'],
  cutInCharacter: [
    `${'a'.repeat(71)}ä and more`,
    '$2a$04$1EAyoTnNx0gL2Bp5kUKOxeonGykJlja.x6k8Xpw/qzB/U55ZlcX6O',
  ],
} as const;
const emptyFromEtcd = '$2a$04$YAnYOg6f377pgn2cGe3hLeH6WnxEkVs1y1B.guBxk/4l154ACA8k.';

test('bcrypt hashes are checked as in etcd, and made only of whole passwords', async () => {
  const hashes = new PasswordHashes({ cost: 1, bcrypt: new BcryptThreads(), bcryptCost: 4 });
  const plain = fromEtcd.plain[1];
  const right = [
    ...Object.values(fromEtcd),
    ['b'.repeat(100_000), fromEtcd.longest[1]],
    ...['$2b', '$2x', '$2y'].map((prefix) => ['secret', plain.replace('$2a', () => prefix)] as const),
  ] as const;
  const wrong = [
    ['Secret', plain],
    ['a', fromEtcd.zeroByte[1]],
    ['b'.repeat(71), fromEtcd.longest[1]],
    ['', emptyFromEtcd],
    ['\0', emptyFromEtcd],
    ['secret', plain.replace('04', '31')],
    ['secret', 'secret'],
  ] as const;
  // All at once, so that threads start only once.
  const made = hashes.hash('ä'.repeat(36));
  const checks = [...right, ...wrong].map(async ([password, hash]) =>
    hashes.verify({ user: 'ada', password, hash }),
  );
  const decoy = hashes.verify({ user: 'eve', password: 'secret', hash: null, decoyCost: 4 });
  const hash = await made;
  assert.match(hash, /^\$2a\$04\$/);
  assert.equal(await hashes.verify({ user: 'ada', password: 'ä'.repeat(36), hash }), true);
  assert.deepEqual(await Promise.all(checks), [...right.map(() => true), ...wrong.map(() => false)]);
  assert.equal(await decoy, false);
  for (const password of [`${'ä'.repeat(36)}a`, 'a\0a']) {
    await assert.rejects(hashes.hash(password), { code: 'password-unfit' });
  }
});

test('closing ends the checks that run and those that wait', async () => {
  const bcrypt = new BcryptThreads();
  const hashes = new PasswordHashes({ bcrypt });
  const checks = ['a', 'b', 'c'].map(async (user) =>
    assert.rejects(hashes.verify({ user, password: 'secret', hash: null, decoyCost: 16 }), {
      code: 'stopped',
    }),
  );
  await import('./start-thread.ts');
  await bcrypt.close();
  await Promise.all(checks);
});
