import assert from 'node:assert/strict';
import { CalendarCluster, type CalendarClusterPlan } from './calendar-cluster.ts';
import { stepMs, stepsPerDay, traffic } from './service-traffic.ts';

export type CalendarPlan = CalendarClusterPlan & {
  readonly weeks: number;
  readonly daysPerWeek: number;
  /** The visitors in each step. Each makes about 55 writes. */
  readonly visitors: number;
  /** How often each kind of start is measured at the end. */
  readonly finalStarts: number;
  /** Keep data and logs. */
  readonly keep: boolean;
};

/** What was measured in one step. */
export type StepSample = {
  /** In MiB. */
  readonly memory: number;
  readonly disk: number;
  readonly revision: number;
  readonly keys: number;
  /** The members' CPU time for one call, by its kind. */
  readonly callUs: Readonly<Record<string, number>>;
  /** Their CPU time for the whole step, with expiry and compaction. */
  readonly cpuMs: number;
};

export type StartSample = { readonly day: number; readonly after: 'stop' | 'kill'; readonly cpuMs: number };
export type Life = { readonly steps: StepSample[]; readonly starts: StartSample[] };
export type Lives = { readonly old: Life; readonly young: Life };

type Subject = { readonly store: CalendarCluster; readonly life: Life };

/**
 * Ages a cluster. In its last week a new cluster takes turns with it, so that a first week and the last one are measured
 * under the same load of the machine. Moves `Date.now` of this process until it returns. Rejects after a wrong answer.
 */
export async function runCalendar(plan: CalendarPlan, tell: (line: string) => void): Promise<Lives> {
  await using stack = new AsyncDisposableStack();
  const realNow = Date.now;
  stack.defer(() => void (Date.now = realNow));
  let aheadMs = 0;
  Date.now = () => realNow() + aheadMs;
  // Steps begin at 3, 9, 15 and 21 o'clock, so that none meets the end of the rate limit's window at midnight.
  const untilNextMs = (periodMs: number): number => periodMs - ((Date.now() + stepMs / 2) % periodMs);
  aheadMs += untilNextMs(stepsPerDay * stepMs);

  const lives: Lives = { old: { steps: [], starts: [] }, young: { steps: [], starts: [] } };
  const subjects: Subject[] = [];
  const found = async (life: Life): Promise<void> => {
    const store = stack.use(await CalendarCluster.prepare(plan, aheadMs));
    if (plan.keep) store.cluster.keepDirectory();
    tell(`A new cluster has its data and logs in ${store.cluster.directory}.`);
    await store.start();
    subjects.push({ store, life });
  };
  const restart = async (after: StartSample['after']): Promise<void> => {
    for (const subject of subjects) await measureStart(subject, after);
  };

  await found(lives.old);
  for (let week = 1; week <= plan.weeks; week += 1) {
    if (week > 1) await restart(week % 2 === 0 ? 'kill' : 'stop');
    if (week === plan.weeks) await found(lives.young);
    for (let step = 0; step < plan.daysPerWeek * stepsPerDay; step += 1) {
      const skipMs = untilNextMs(stepMs);
      aheadMs += skipMs;
      for (const subject of subjects) await measureStep(subject, skipMs, plan.visitors);
    }
    tell(`week ${week} of ${plan.weeks}: ${describeLife(lives.old)}`);
  }
  for (const after of ['kill', 'stop'] as const) {
    for (let count = 0; count < plan.finalStarts; count += 1) await restart(after);
  }
  return lives;
}

async function measureStep({ store, life }: Subject, skipMs: number, visitors: number): Promise<void> {
  const startUs = await store.cpuUs();
  await store.skip(skipMs);
  // No client lives through a skip, which would end its calls and its client session.
  await using client = store.cluster.connect();
  const number = life.steps.length;
  await client.put('step', String(number));
  const callUs: Record<string, number> = {};
  for (const [kind, run] of Object.entries(traffic)) {
    const beforeUs = await store.cpuUs();
    const calls = await run({ client, number, visitors });
    callUs[kind] = ((await store.cpuUs()) - beforeUs) / calls;
  }
  const cpuMs = ((await store.cpuUs()) - startUs) / 1_000;
  const { revision } = await client.put('steps-done', String(number + 1));
  life.steps.push({
    ...(await store.held()),
    revision,
    keys: await client.count({ prefix: '' }),
    callUs,
    cpuMs,
  });
}

async function measureStart({ store, life }: Subject, after: StartSample['after']): Promise<void> {
  life.starts.push({ day: life.steps.length / stepsPerDay, after, cpuMs: await store.restart(after) });
  const done = await store.cluster.client.get('steps-done');
  assert.equal(done?.text(), String(life.steps.length), 'the last acknowledged write is lost');
}

/** The latest state, in one line. */
export function describeLife({ steps }: Life): string {
  const last = steps.at(-1);
  assert(last !== undefined);
  const { revision, keys, memory, disk } = last;
  return `${revision.toLocaleString('en')} writes, ${keys} live keys, ${memory.toFixed(0)} MiB resident, ${disk.toFixed(0)} MiB on disk`;
}
