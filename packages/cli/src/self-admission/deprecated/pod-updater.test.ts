import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createLogger } from '@quorate/server';
import { PodUpdater } from './pod-updater.ts';
import type { PendingUpdate, PodState } from './outdated-pods.ts';

const deprecation =
  'updates of the pods by the members are deprecated: apply the manifests of this release, which use RollingUpdate';

/** A StatefulSet in an update. Each pod is a letter: `o` is outdated and `n` is new. A capital letter is ready. */
class Pods {
  letters: string;
  /** How many ready pods are younger than `minReadySeconds`. */
  young = 0;
  isBudgetSpent = false;
  failure: Error | null = null;
  readonly evicted: string[] = [];
  readonly logged: string[] = [];
  readonly logger = createLogger(
    { name: 'q-0', logLevel: 'info', logFormat: 'json' },
    { write: (line: string) => this.logged.push(JSON.parse(line).msg) },
  );
  dangerOf = async (_pod: string): Promise<string | null> => null;
  readonly updater = new PodUpdater({
    dangerOf: (pod) => this.dangerOf(pod),
    statefulSet: this,
    logger: this.logger,
    intervalMs: 1,
  });

  constructor(letters: string) {
    this.letters = letters;
  }

  async pendingUpdate(_signal: AbortSignal): Promise<PendingUpdate | null> {
    if (this.failure !== null) throw this.failure;
    const pods = this.letters.split('').map((letter, ordinal) => ({
      ...{ name: `q-${ordinal}`, uid: '' },
      ...{ isOutdated: /o/i.test(letter), isReady: /[ON]/.test(letter) },
    }));
    return { pods, available: pods.filter(({ isReady }) => isReady).length - this.young };
  }

  async evict({ name }: PodState): Promise<boolean> {
    if (!this.isBudgetSpent) this.evicted.push(name);
    return !this.isBudgetSpent;
  }
}

async function assertEvicted(expected: Readonly<Record<string, string>>): Promise<void> {
  for (const [letters, name] of Object.entries(expected)) {
    const pods = new Pods(letters);
    await pods.updater.check();
    assert.equal(pods.evicted.join(), name, letters);
  }
}

describe('the updater of pods', () => {
  test('replaces ready pods from the highest ordinal down', async () => {
    await assertEvicted({ OOO: 'q-2', OON: 'q-1', ONN: 'q-0', NOO: 'q-2', OOOON: 'q-3', O: 'q-0' });
  });

  test('replaces an outdated pod that is not ready before the others', async () => {
    await assertEvicted({ oOO: 'q-0', OoO: 'q-1', OOo: 'q-2', NNo: 'q-2', NoO: 'q-1' });
  });

  test('replaces no pod while another one is not ready', async () => {
    await assertEvicted({ nOO: '', OnO: '', OOn: '', OnN: '', oOn: '', ooo: '', nOOOO: '' });
  });

  test('waits for minReadySeconds and for the disruption budget, and logs each reason once', async () => {
    const pods = new Pods('OOn');
    const changes = [{}, { letters: 'OON', young: 1 }, { young: 0, isBudgetSpent: true }];
    for (const change of changes) {
      Object.assign(pods, change);
      await pods.updater.check();
      await pods.updater.check();
    }
    assert.deepEqual(pods.evicted, []);
    assert.deepEqual(pods.logged, [
      deprecation,
      'the update of the pods waits for q-2 to be ready',
      'the update of the pods waits for all pods to be available',
      'Kubernetes does not allow the eviction of q-1 yet',
    ]);
  });

  test('evicts no pod whose member is needed, and goes by readiness if it may not ask', async () => {
    const pods = new Pods('OOO');
    pods.dangerOf = async () => 'q-0 does not answer';
    await pods.updater.check();
    assert.deepEqual(pods.evicted, []);
    pods.dangerOf = () => Promise.reject(new Error('permission denied'));
    await pods.updater.check();
    assert.deepEqual(pods.logged.slice(1), [
      'the update waits to stop q-2: q-0 does not answer',
      'cannot ask whether q-2 is safe to stop: permission denied',
      'evicted q-2 to update it',
    ]);
  });

  test('goes on after Kubernetes has failed', async () => {
    const pods = new Pods('OOO');
    pods.failure = new Error('no route');
    await pods.updater.check();
    pods.failure = null;
    await pods.updater.check();
    assert.deepEqual(pods.logged, [
      'cannot look after updates of the pods, will keep trying: no route',
      deprecation,
      'evicted q-2 to update it',
    ]);
  });

  test('gives up its request when the member stops', async () => {
    const pods = new Pods('OOO');
    const asked = Promise.withResolvers<void>();
    pods.pendingUpdate = async (signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(new Error('aborted')));
        asked.resolve();
      });
    pods.updater.start();
    await asked.promise;
    await pods.updater[Symbol.asyncDispose]();
    assert.deepEqual(pods.logged, []);
  });
});
