import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { beforeEach, describe, test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { SimpleTokens } from './simple-tokens.ts';

const ttlMs = 300_000;
const claims = { user: 'alice', revision: 7 };

/** The key that the members of a test have in their replicated state. */
class SharedKey {
  key: Uint8Array | null = randomBytes(32);
  current(): Uint8Array | null {
    return this.key;
  }
}

describe('simple tokens', () => {
  let keys: SharedKey;
  let clock: ManualClock;
  let issuer: SimpleTokens;
  let other: SimpleTokens;

  beforeEach(() => {
    keys = new SharedKey();
    clock = new ManualClock();
    issuer = new SimpleTokens({ keys, ttlMs, clock });
    other = new SimpleTokens({ keys, ttlMs, clock });
  });

  test('every member accepts what one has issued, and each token is different', async () => {
    const token = await issuer.issue(claims);
    assert.deepEqual(issuer.verify(token), claims);
    assert.deepEqual(other.verify(token), claims);
    assert.notEqual(await issuer.issue(claims), token);
    assert.match(token, /^[\w-]{1,120}$/);
    assert.equal(other.verify(`${token}=`), null, 'a token has one spelling');
  });

  test('user names and revisions of any size are kept', async () => {
    for (const unusual of [
      { user: 'ü 用户\n:,=', revision: 0 },
      { user: 'x'.repeat(2000), revision: Number.MAX_SAFE_INTEGER },
    ]) {
      assert.deepEqual(other.verify(await issuer.issue(unusual)), unusual);
    }
    const endless = issuer.issue({ user: 'x'.repeat(5000), revision: 1 });
    await assert.rejects(endless, { code: 'user-name-too-long' });
  });

  test('a token ends when it was not used for its life', async () => {
    const token = await issuer.issue(claims);
    issuer.verify(token);
    await clock.advance(2 * ttlMs);
    assert.equal(issuer.verify(token), null);
    assert.equal(other.verify(token), null);
  });

  test('a token that is used goes on, at the member where it is used', async () => {
    const token = await issuer.issue(claims);
    for (let uses = 0; uses < 5; uses += 1) {
      assert.deepEqual(issuer.verify(token), claims);
      await clock.advance(ttlMs - 1);
    }
    assert.deepEqual(issuer.verify(token), claims);
    assert.equal(other.verify(token), null);
  });

  test('clocks may differ a little', async () => {
    const ahead = new ManualClock();
    await ahead.advance(29_000);
    const early = await new SimpleTokens({ keys, ttlMs, clock: ahead }).issue(claims);
    assert.deepEqual(issuer.verify(early), claims);
    await ahead.advance(2_000);
    const tooEarly = await new SimpleTokens({ keys, ttlMs, clock: ahead }).issue(claims);
    assert.equal(issuer.verify(tooEarly), null);
  });

  test('without a key a token is valid only where it was issued, and a new key ends all tokens', async () => {
    const token = await issuer.issue(claims);
    assert.deepEqual(issuer.verify(token), claims);
    keys.key = null;
    assert.equal(issuer.verify(token), null);
    const local = await issuer.issue(claims);
    assert.deepEqual(issuer.verify(local), claims);
    assert.equal(new SimpleTokens({ keys, ttlMs, clock }).verify(local), null);
    keys.key = randomBytes(32);
    assert.equal(issuer.verify(local), null);
    assert.equal(issuer.verify(token), null);
    assert.deepEqual(issuer.verify(await issuer.issue(claims)), claims);
  });
});
