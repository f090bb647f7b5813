import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { QuorateClient } from '@quorate/client';
import { endWithTests, killChild } from '../../system/harness/command.ts';
import { eventually } from '../../system/harness/eventually.ts';
import { startChaosCluster } from '../chaos-cluster.ts';
import type { ChaosOptions } from '../chaos-options.ts';
import { problemOf, type WorkloadOutcome } from '../chaos-run.ts';
import { FaultInjector } from '../fault-injector.ts';
import { Members } from '../members.ts';
import type { Fault } from '../schedule.ts';
import type { ContenderPlan } from './contender.ts';
import { counterKey, type FencedWrite, judgeWrites } from './fenced-writes.ts';

type Contender = { readonly name: string; readonly child: ChildProcess; readonly writes: FencedWrite[] };

/** Runs processes that contend for one lock under the faults, and judges their fenced writes. */
export async function runLockChaos(
  options: ChaosOptions,
  faults: readonly Fault[],
  tell: (line: string) => void,
): Promise<WorkloadOutcome> {
  await using stack = new AsyncDisposableStack();
  const { cluster, network, doors } = await startChaosCluster(options, stack);
  // From now on the proxies can identify the members that connect.
  network.resetAll();
  const members = new Members(cluster);
  const contenders = planContenders(options.seed, doors).map(startContender);
  const stop = async (): Promise<unknown> => Promise.all(contenders.map(({ child }) => killChild(child)));
  stack.defer(async () => void (await stop()));
  await allWriteAgain(contenders);
  await new FaultInjector(members, network, tell).run(faults, options.minutes);
  const stuck = await problemOf(allWriteAgain(contenders));
  await stop();
  members.checkRunning(members.all);
  const stored = await storedWrites(cluster.client);
  const acknowledged = contenders.flatMap(({ writes }) => writes);
  const lost = acknowledged.find((write) => !isDeepStrictEqual(stored[write.count - 1], write));
  const checks = [
    { property: 'every contender gets the lock after the faults', problem: stuck },
    { property: 'the lock has one owner at a time', problem: judgeWrites(stored) },
    {
      property: 'every acknowledged write is stored',
      problem: lost === undefined ? null : JSON.stringify(lost),
    },
    { property: 'members end only when they are told to', problem: members.problems.join('\n') || null },
  ];
  const isKept = options.keep || checks.some(({ problem }) => problem !== null);
  if (isKept) cluster.keepDirectory();
  const writes = new Map(contenders.map(({ name, writes }) => [name, writes.length]));
  return { checks, writes, kept: isKept ? cluster.directory : null };
}

/** One contender for each single member, so that some read at followers, and three that may use all members. */
function planContenders(seed: number, doors: readonly string[]): readonly ContenderPlan[] {
  const plain = { seed, endpoints: doors, isOld: false, blocks: false };
  return [
    ...doors.map((door, index) => ({ ...plain, name: `at-m${index + 1}`, endpoints: [door] })),
    { ...plain, name: 'blocking', blocks: true },
    { ...plain, name: 'old', isOld: true },
    { ...plain, name: 'old-blocking', isOld: true, blocks: true },
  ];
}

function startContender(plan: ContenderPlan): Contender {
  const child = fork(
    join(import.meta.dirname, '../../..', 'tests/chaos/locks/contender.ts'),
    [JSON.stringify(plan)],
    {
      execArgv: ['--conditions=quorate-source'],
    },
  );
  endWithTests(child);
  const writes: FencedWrite[] = [];
  child.on('message', (write: FencedWrite) => writes.push(write));
  return { name: plan.name, child, writes };
}

async function allWriteAgain(contenders: readonly Contender[]): Promise<void> {
  const before = contenders.map(({ writes }) => writes.length);
  await eventually('every contender writes', () => {
    const waiting = contenders.filter(({ writes }, index) => writes.length === before[index]);
    assert.deepEqual(
      waiting.map(({ name }) => name),
      [],
    );
  });
}

/** Reads the counter's history, which also has the writes whose outcome their owner never learned. */
async function storedWrites(client: QuorateClient): Promise<readonly FencedWrite[]> {
  const writes: FencedWrite[] = [];
  const latest = await client.get(counterKey);
  assert(latest !== null, 'the contenders have written');
  for await (const { entry } of client.watch({ key: counterKey }, { startRevision: 1 })) {
    writes.push(JSON.parse(entry.text()));
    if (entry.modRevision >= latest.modRevision) break;
  }
  return writes;
}
