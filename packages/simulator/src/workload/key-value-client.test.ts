import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/raft/testing';
import { noWeights } from '../plan/workloads.ts';
import { QuietCluster } from '../testing/quiet-cluster.ts';
import { HistoryRecorder } from './history-recorder.ts';
import { KeyValueClient } from './key-value-client.ts';

test('a write is in the history before its client has an answer', async () => {
  const quiet = await QuietCluster.start({});
  const { plan, kernel, trace, cluster } = quiet;
  const recorder = new HistoryRecorder(() => undefined);
  const client = new KeyValueClient({
    number: 0,
    kernel,
    trace,
    cluster,
    workload: { ...plan.workload, weights: { ...noWeights, put: 1 } },
    random: seededRandom(plan.seed, 'client.0'),
    recorder,
  });
  const revision = (): number => Math.max(...cluster.members.map(({ store }) => store?.revision ?? 0));
  const revisionBefore = revision();
  kernel.schedule(0, () => client.start());
  await quiet.until(() => {
    const { records } = recorder;
    assert(records.length >= revision() - revisionBefore, `no record of what made revision ${revision()}`);
    return records.filter(({ answer }) => answer !== null).length >= 10;
  });
});
