import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AccessDenied } from '../self-admission/kubernetes-api.ts';
import type { PodStop } from '../self-admission/stateful-set.ts';
import type { SafetyCheck } from './stop-safety.ts';
import { StoppingPod } from './stopping-pod.ts';

const ordered: PodStop = { kind: 'ordered', earlier: [], graceMs: 600_000 };
const [safe, wait, never] = (['safe', 'wait', 'never'] as const).map((kind) => ({ kind, reason: '' }));
const out = { ...wait, isOut: true };

/** The verdicts of looks that are ten seconds apart. */
async function verdicts(answer: PodStop | Error, looks: readonly SafetyCheck[]): Promise<string> {
  let nowMs = 0;
  const pod = new StoppingPod(
    async () => (answer instanceof Error ? Promise.reject(answer) : answer),
    () => nowMs,
  );
  const kinds = [];
  for (const look of looks) {
    kinds.push((await pod.look(async () => look)).kind);
    nowMs += 10_000;
  }
  return kinds.join(' ');
}

test('a pod waits through an election, and not in a cluster that has lost its majority', async () => {
  assert.equal(await verdicts(ordered, [out, out, wait, out, out, out]), 'wait wait wait wait wait needless');
});

test('a pod waits while a voter is replaced', async () => {
  assert.equal(await verdicts(ordered, [never, safe]), 'wait safe');
});

test('a shorter grace period of the StatefulSet ends the wait', async () => {
  assert.equal(await verdicts({ ...ordered, graceMs: 15_000 }, [wait, wait, wait]), 'wait wait needless');
});

test('without an answer of Kubernetes, the members decide', async () => {
  const looks = [safe, safe, safe, safe, wait, safe, never];
  assert.equal(await verdicts(new Error('no route'), looks), 'wait wait wait wait wait safe never');
});

test('a pod whose rights are gone for good does not wait', async () => {
  assert.equal(await verdicts(new AccessDenied(), [safe, safe]), 'wait wait');
  await assert.rejects(verdicts(new AccessDenied(), [wait, wait, wait, wait, wait]), AccessDenied);
});

test('a pod that no longer reaches Kubernetes waits while a voter is replaced, until its grace period ends', async () => {
  let nowMs = 0;
  const pod = new StoppingPod(
    async () => (nowMs === 0 ? ordered : Promise.reject(new Error('expired'))),
    () => nowMs,
  );
  for (; nowMs < 600_000; nowMs += 10_000) assert.equal((await pod.look(async () => never)).kind, 'wait');
  assert.equal((await pod.look(async () => never)).kind, 'needless');
});
