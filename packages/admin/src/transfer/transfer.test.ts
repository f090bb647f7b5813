import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareExisting } from './existing-key.ts';
import { ExpiryReader, type ExpirySource } from './expiry-reader.ts';
import { parseExpiryFields, secondsLeft, toExpiryFields } from './line-expiry.ts';
import { majorityTimeMs } from './majority-time.ts';

const noon = Date.UTC(2030, 0, 31, 12);
const hourMs = 3_600_000;

test('the fields of a line come back as they were, also in another zone', () => {
  const expiry = { endMs: noon, ttlSeconds: 60, isLeased: true };
  const fields = { expiresAt: '2030-01-31T12:00:00.000Z', ttlSeconds: 60, leased: true };
  assert.deepEqual(toExpiryFields(expiry), fields);
  assert.deepEqual(parseExpiryFields(fields), expiry);
  assert.deepEqual(parseExpiryFields({ ...fields, expiresAt: '2030-01-31 13:00:00+01:00' }), expiry);
  assert.deepEqual(parseExpiryFields({ ...fields, expiresAt: '2030-01-31T10:30:00-0130' }), expiry);
  assert.equal(parseExpiryFields({ expiresAt: null, leased: false }), null);
});

test('fields that leave the end in doubt are refused', () => {
  for (const expiresAt of ['2030-01-31T12:00:00', '2030-02-30T12:00:00Z', '2030-13-01T12:00:00Z', '', noon])
    assert.throws(() => parseExpiryFields({ expiresAt }), /expiresAt is not a date/);
  for (const ttlSeconds of [-1, 1.5, '60', 1e10])
    assert.throws(() => parseExpiryFields({ ttlSeconds }), /ttlSeconds is not a whole number/);
  assert.throws(() => parseExpiryFields({ leased: true }), /would never expire/);
  assert.throws(() => parseExpiryFields({ leased: 'yes', ttlSeconds: 1 }), /neither true nor false/);
});

test('time counts until a key is written, and a slow clock gives no more than the export saw', () => {
  const expiry = { endMs: noon, ttlSeconds: 60, isLeased: false };
  assert.equal(secondsLeft(expiry, noon - 20_500), 21);
  assert.equal(secondsLeft(expiry, noon - 20_500, 20_500), 0);
  assert.equal(secondsLeft(expiry, noon + hourMs), 0);
  assert.equal(secondsLeft(expiry, noon - hourMs, 10_000), 50);
  assert.equal(secondsLeft({ ...expiry, endMs: null }, noon + hourMs), 60);
  assert.equal(secondsLeft({ ...expiry, ttlSeconds: null }, noon - hourMs), 3_600);
});

test("a member's wall-clock time counts unless most voters disagree", () => {
  assert.equal(majorityTimeMs(noon, []), noon);
  assert.equal(majorityTimeMs(noon, [noon - 1_500, noon - 300, noon + hourMs]), noon);
  for (const wrongMs of [noon - hourMs, noon + hourMs])
    assert.equal(majorityTimeMs(wrongMs, [noon - 1_000, wrongMs, noon - 1_000]), noon);
});

type Entry = { readonly key: string; readonly lease: bigint };

/** Lease 1 is a TTL, lease 2 was granted, and all others have ended. */
function sourceOf(present: (entry: Entry) => Entry | null): ExpirySource<Entry> {
  const living = (ids: readonly bigint[]) => ids.filter((id) => id <= 2n);
  return {
    leaseOf: ({ lease }) => lease,
    dateMs: async () => noon,
    readLeases: async (ids) =>
      new Map(
        living(ids).map((id) => [id, { remainingSeconds: 9, grantedSeconds: 10, isForKeys: id === 1n }]),
      ),
    readAgain: async (entries) => entries.map(present),
  };
}

test('a key whose lease has ended since the revision of the export is taken as it is now', async () => {
  const now: Record<string, bigint> = { slid: 1n, persisted: 0n, dying: 3n };
  const source = sourceOf(({ key }) => (key in now ? { key, lease: now[key] } : null));
  const page = Object.entries({
    slid: 3n,
    plain: 0n,
    gone: 3n,
    lock: 2n,
    dying: 3n,
    persisted: 3n,
    code: 1n,
  });
  const ttl = { endMs: noon + 9_000, ttlSeconds: 9, isLeased: false };
  const reader = new ExpiryReader(source);
  const found = await reader.read(page.map(([key, lease]) => ({ key, lease })));
  const lock = ['lock', { ...ttl, isLeased: true }];
  assert.deepEqual(
    found.map(({ entry, expiry }) => [entry.key, expiry]),
    [['slid', ttl], ['plain', null], lock, ['persisted', null], ['code', ttl]],
  );
  assert.deepEqual(reader.counts, { leased: 1, unsettled: 0 });
});

test('a key that always has another lease is counted, and not read for ever', async () => {
  const reader = new ExpiryReader(sourceOf(({ key, lease }) => ({ key, lease: lease + 1n })));
  assert.deepEqual(await reader.read([{ key: 'hot', lease: 3n }]), []);
  assert.equal(reader.counts.unsettled, 1);
});

test('an end is any date that has one meaning on every host and day', () => {
  for (const expiresAt of [
    '2030-01-31 12:00:00+00',
    '2030-01-31 07:00:00.000000-05',
    '2030-01-31T12:00Z',
    '2030-01-31 13:00:00 +0100 CET',
    '2030-01-31 13:00 Europe/Berlin',
    'Thu, 31 Jan 2030 12:00:00 GMT',
    'Thu Jan 31 12:00:00 UTC 2030',
    '2030-01-31T12:07:00+00:07',
    `@${noon / 1000}`,
  ])
    assert.equal(parseExpiryFields({ expiresAt })?.endMs, noon, expiresAt);
  for (const expiresAt of ['12:00 UTC', 'Jan 31 12:00 UTC', '01/02/2030 12:00 UTC', '2030-01-31 12:00 CST'])
    assert.throws(() => parseExpiryFields({ expiresAt }), /expiresAt is not a date/, expiresAt);
});

test('a key has the expiry of its line if it ends then, or if it got the seconds of a line without a date', () => {
  const leases = new Map([
    [1n, { endMs: noon + 40_000, remainingSeconds: 40, grantedSeconds: 60, isForKeys: true }],
  ]);
  for (const [endMs, ttlSeconds, expected] of [
    [noon + 41_000, 90, 'same'],
    [noon + 60_000, 60, 'different'],
    [noon + 20_000, 60, 'different'],
    [null, 60, 'same'],
    [noon + hourMs, 60, 'same'],
    [null, 600, 'different'],
    [null, 10, 'different'],
  ] as const) {
    const existing = {
      key: 'k',
      lease: 1n,
      hasSameValue: true,
      expiry: { endMs, ttlSeconds, isLeased: false },
    };
    assert.equal(compareExisting(existing, leases, noon), expected, `${endMs} ${ttlSeconds}`);
    assert.equal(compareExisting(existing, new Map(), noon), 'different');
  }
});
