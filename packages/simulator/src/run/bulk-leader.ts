import type { LeaderTerm } from '@quorate/client';
import { seededRandom } from '@quorate/raft/testing';
import { Cluster } from '../cluster/cluster.ts';
import { durableMemoryMedium, EngineHost } from '../cluster/engine-host.ts';
import { Audience, type Report, type Violation } from '../cluster/run-observer.ts';
import { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import { quietChoices, withDistantClients } from '../plan/overload-plan.ts';
import type { RunPlan } from '../plan/plan.ts';
import { type Program, Programs } from '../workload/programs.ts';

const ttlSeconds = 2;
/** With so long a link and a few slots, a few dozen calls take twice the TTL. */
const roundTripMs = 150;
const callsPerSlot = 30;
/** By then the cluster has a leader. */
const startMs = 3_000;
const runMaxMs = 60_000;

/**
 * Lets the function of `lead` fill its client's queue, and demands that the process keeps its term, its lock and its registration.
 * It has a cluster of its own without any fault, so nothing excuses a loss.
 */
export async function runBulkLeader({ seed, mode }: RunPlan, lines: Trace): Promise<Violation | null> {
  const kernel = new Kernel();
  const trace = lines.on(kernel);
  const outcome: { violation: Violation | null; isDone: boolean } = { violation: null, isDone: false };
  const report: Report = (violation) => {
    outcome.violation ??= violation;
  };
  const cluster = new Cluster({
    plan: withDistantClients(drawPlan(seed, quietChoices), { mode, roundTripMs }),
    kernel,
    trace,
    audience: new Audience([]),
    engineHostOf: (host) => new EngineHost(durableMemoryMedium(), seededRandom(seed, `engine.${host}`)),
    judgeEnd: ({ identity }, { error }) => {
      report({ property: 'member-failure', explanation: `${identity.name} ended itself: ${error.stack}` });
      return 'lost';
    },
  });
  cluster.startAll();
  const callsMax = seededRandom(seed, 'bulk').pick([2, 3]);
  const calls = callsMax * callsPerSlot;
  const client = { callsMax, queuedCallsMax: calls, timeoutMs: runMaxMs };
  const programs = new Programs({ kernel, trace, cluster });
  programs.start('importer', { client, roundTripMs, hasOwnHost: true }, async (program) => {
    await leadAndWork(program, calls, report);
    outcome.isDone = true;
    programs.stop();
  });
  cluster.afterMs(runMaxMs, () =>
    report({ property: 'liveness', explanation: 'the bulk work of a leader does not end' }),
  );
  try {
    await kernel.run(Number.MAX_SAFE_INTEGER, () => outcome.isDone || outcome.violation !== null);
  } catch (error) {
    report({ property: 'broken-run', explanation: String(error instanceof Error ? error.stack : error) });
  }
  trace.story('importer', 'the bulk work ends');
  return outcome.violation;
}

async function leadAndWork(
  { client, process, random }: Program,
  calls: number,
  report: Report,
): Promise<void> {
  const lose = (what: string, why: unknown): void =>
    report({
      property: 'lost-without-fault',
      explanation: `${what} was lost beside ${calls} calls: ${String(why)}`,
    });
  const kinds: readonly ((key: string) => Promise<unknown>)[] = [
    (key) => client.put(key, ''),
    (key) => client.get(key),
    (key) => client.delete(key),
  ];
  const drawn = random.shuffled(kinds).slice(random.integer(kinds.length));
  const work = async ({ held }: LeaderTerm): Promise<void> => {
    const lock = await client.lock('lock', { ttlSeconds });
    await Promise.all(Array.from({ length: calls }, (_, at) => random.pick(drawn)(`items/${at}`)));
    for (const [what, condition] of [
      ['the term', held],
      ['the lock', lock.held],
    ] as const) {
      if (!(await client.transaction().if(condition).commit()).succeeded) lose(what, 'its key is gone');
    }
  };
  const { promise: worked, resolve, reject } = Promise.withResolvers<void>();
  await process.sleep(startMs);
  await client.register('instance', '', { ttlSeconds, onError: (error) => lose('the registration', error) });
  await client.lead('leader', (term) => work(term).then(resolve, reject), {
    ttlSeconds,
    onError: (error) => lose('the term', error),
  });
  await worked;
}
