import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeldClaims } from './held-claims.ts';

const hourMs = 3_600_000;
const old = (id: string, token = 'own') => ({
  id,
  token,
  durationMs: hourMs,
  sinceMs: performance.now() - hourMs,
});
const lateIds = (claims: HeldClaims) => claims.late().map(({ id }) => id);

test('a claim is late after half of the duration of its last renewal', () => {
  const claims = new HeldClaims();
  for (const id of ['old', 'renewed', 'extended']) claims.add(old(id));
  claims.update({ ...old('renewed'), sinceMs: performance.now() });
  claims.update({ ...old('extended'), durationMs: 10 * hourMs });
  assert.deepEqual(lateIds(claims), ['old']);
});

test('an earlier claim of a job neither removes nor replaces the later one, and a renewal adds none', () => {
  const claims = new HeldClaims();
  for (const id of ['kept', 'ended']) claims.add(old(id));
  claims.remove('kept', 'earlier');
  claims.update({ ...old('kept', 'earlier'), sinceMs: performance.now() });
  claims.remove('ended', 'own');
  claims.update(old('ended'));
  assert.deepEqual(lateIds(claims), ['kept']);
});

test('only the latest 10,000 claims are kept', () => {
  const claims = new HeldClaims();
  for (let id = 0; id <= 10_000; id += 1) claims.add(old(String(id)));
  assert.deepEqual([lateIds(claims).length, lateIds(claims)[0]], [10_000, '1']);
});
