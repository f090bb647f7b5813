import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declaredSurface } from '../release/surface/current-surface.ts';
import { compare, explain, readList, updated } from '../release/surface/surface-list.ts';

test('commands, flags, variables, routes, RPCs, messages, metrics, alerts, spans, chart values and exit codes are as recorded', async () => {
  for (const [name, lines] of Object.entries(await declaredSurface())) {
    const problems = explain(compare(readList(name), lines));
    assert(problems === '', `release/surface/${name}.txt\n${problems}`);
  }
});

test('recording adds what is new, and keeps what is lost even if all is accepted', () => {
  const current = ['a.get: () => void', 'a.new: number'];
  const lines = updated(['a.get: () => void', 'a.put: () => void'], current, () => true);
  assert.deepEqual(lines, [...current, 'a.put: () => void']);
  assert.deepEqual(compare(lines, current), { lost: ['a.put: () => void'], changed: [], added: [] });
});

test('a change is recorded only if it is accepted by name', () => {
  const recorded = ['a.get: (string) => void', 'a.size: number'];
  const current = ['a.get: (string, number?) => void', 'a.size?: number'];
  assert.deepEqual(
    updated(recorded, current, () => false),
    recorded,
  );
  assert.deepEqual(
    updated(recorded, current, (subject) => subject === 'a.get'),
    [current[0], recorded[1]],
  );
  assert.deepEqual(
    updated(recorded, current, () => true),
    current,
  );
  assert.match(
    explain(compare(recorded, current)),
    /--accept NAME.*\n {2}- a\.get: \(string\).*\n {2}\+ a\.get/,
  );
});

test('the fields of a parameter go with an accepted change only if its type has got a name', () => {
  const recorded = ['open(0).name: string', 'open: ({}) => void'];
  const named = ['Options.name: string', 'open: (Options) => void'];
  assert.deepEqual(
    updated(recorded, named, () => true),
    named,
  );
  assert.deepEqual(compare(recorded, ['open: ({}, number?) => void']).lost, ['open(0).name: string']);
});
