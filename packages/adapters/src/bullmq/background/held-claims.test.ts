import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeldClaims } from './held-claims.ts';

const hourMs = 3_600_000;

function oldClaims(ids: readonly string[]): HeldClaims {
  const claims = new HeldClaims();
  for (const id of ids) claims.add(id, 'own', performance.now() - hourMs);
  return claims;
}

const lateIds = (claims: HeldClaims) => claims.late(hourMs).map(({ id }) => id);

test('the claims without a recent renewal are late, newest first', () => {
  const claims = oldClaims(['first', 'renewed', 'last']);
  claims.noteRenewal('renewed', 'own');
  claims.noteRenewal('last', 'earlier');
  assert.deepEqual(lateIds(claims), ['last', 'first']);
});

test('a claim is removed with its own token or the token 0', () => {
  const claims = oldClaims(['own', '0', 'earlier']);
  for (const token of ['own', '0', 'earlier']) claims.remove(token, token);
  assert.deepEqual(lateIds(claims), ['earlier']);
});

test('only the latest 10,000 claims are kept', () => {
  const ids = lateIds(oldClaims(Array.from({ length: 10_001 }, (_, id) => String(id))));
  assert.deepEqual([ids.length, ids.at(-1)], [10_000, '1']);
});
