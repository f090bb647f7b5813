// Gives each number and id in the forms that JavaScript lets through, to Quorate and to a real Redis or Valkey.
// Where Redis accepts the value, the results agree. Where it refuses, no other job suffers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRedisBackend } from 'bullmq';
import { Redis } from 'ioredis';
import { quorateBackend } from './bullmq.ts';
import { type Backends, comparable, type WallClock } from './testing/bullmq-comparison.ts';
import {
  firstSteps,
  type Input,
  inputs,
  lastSteps,
  otherJobs,
  startMs,
  type Step,
} from './testing/bullmq-inputs.ts';
import {
  type Outcome,
  type SeenEvent,
  type SeenQueue,
  type State,
  Subject,
} from './testing/bullmq-subject.ts';
import { findRedis, startRedis } from './testing/redis-server.ts';
import { startMember } from './testing/test-member.ts';

const forms = {
  number: (usual: number) => usual,
  text: (usual: number) => `${usual}`,
  fraction: (usual: number) => usual + 0.5,
  negative: (usual: number) => -usual,
  NaN: () => NaN,
  null: () => null,
  Infinity: () => Infinity,
};
type Form = keyof typeof forms;

/** The values for which Redis is no specification, although it reports no error. They count as refused. */
const unspecified: Record<string, Form[]> = {
  // With Redis, these calls never end.
  "retryJobs' count": ['negative'],
  "promoteJobs' count": ['negative'],
  // Redis never promotes a job that was due before 1970.
  timestamp: ['negative'],
  // Lua spells these `nan` and `inf`.
  "a worker's name": ['NaN', 'Infinity'],
  "a job's name": ['NaN', 'Infinity'],
  // Redis refuses this delay wherever it has to store it.
  'a rescheduled delay': ['Infinity'],
  // Neither sets a limit, but Redis stores a field or a key for it.
  "setGlobalRateLimit's max": ['null'],
  rateLimit: ['null'],
};

/** The value whose effect on Redis is the specification. */
function meaningOf({ name, kind }: Input, value: unknown): unknown {
  // NaN removes nothing, although Redis removes everything.
  if (Number.isNaN(value) && name === 'clearLogs') return 1_000;
  if (Number.isNaN(value) && name === "clean's grace") return startMs;
  // BullMQ itself takes this for a limit that has been reached.
  if (kind === 'argument' || (value === null && name === "a scheduler's limit")) return value;
  if (value === Infinity && kind === 'limit') return Number.MAX_SAFE_INTEGER;
  return Number.isNaN(value) || value === null ? undefined : value;
}

type Run = { outcomes: Outcome[]; events: SeenEvent[]; seen: SeenQueue };

/** Ends at the first error, because the later steps build on the earlier ones. */
async function perform(subject: Subject, steps: readonly Step[], clock: WallClock): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const step of steps) {
    if (typeof step === 'number') {
      clock.setTime(Date.now() + step);
      continue;
    }
    const outcome = comparable(step, await subject.perform(step));
    if (outcome.error !== undefined) return [...outcomes, outcome];
    // These return the program's own options. The stored jobs are compared at the end.
    if (step.method !== 'add' && step.method !== 'upsertJobScheduler') outcomes.push(outcome);
  }
  return outcomes;
}

function comparableField(name: string, value: unknown): unknown {
  // Redis rounds a number that stands for no limit, and an infinite delay or priority comes back as NaN.
  if (typeof value === 'number' && value > 9e15) return null;
  // Redis returns a parent's id as it was given.
  return name === 'id' && typeof value === 'number' ? `${value}` : value;
}

let runs = 0;

async function run(input: Input, value: unknown, backend: Backends['redis'], clock: WallClock): Promise<Run> {
  const prefix = `p${(runs += 1)}`;
  clock.setTime(startMs);
  const workers = { a: (input.worker?.(value) ?? {}) as object, b: {} };
  const subject = new Subject({ prefix, used: ['a'], workers, ...backend });
  try {
    await subject.waitUntilReady();
    const outcomes = await perform(subject, [...firstSteps, ...input.steps(value, prefix)], clock);
    await perform(subject, lastSteps, clock);
    const result = { outcomes, events: (await subject.takeEvents()).a, seen: (await subject.look()).a };
    return JSON.parse(
      JSON.stringify(result).replaceAll(new RegExp(`\\b${prefix}\\b`, 'g'), 'p'),
      comparableField,
    ) as Run;
  } finally {
    await subject.close();
  }
}

/** The other jobs that are still in the state in which they were left. */
function untouched({ seen: { ids } }: Run): string[] {
  return Object.entries(otherJobs).flatMap(([state, list]) =>
    list.filter((id) => ids[state as State]?.includes(id)),
  );
}

const program = findRedis();
const skip = program === undefined && 'needs redis-server or valkey-server';

test('numbers and ids in any form have the same effects on Quorate as on Redis', { skip }, async (t) => {
  const client = await startMember();
  const server = await startRedis(program ?? '');
  const connection = new Redis({ path: server.socket, maxRetriesPerRequest: null });
  t.after(async () => {
    connection.disconnect();
    await server.stop();
  });
  const redis = { backend: createRedisBackend, connection };
  const quorate = { backend: quorateBackend({ client, timeoutMs: 600_000 }), connection };
  const clock = t.mock.timers;
  clock.enable({ apis: ['Date'] });
  const isAccepted = ({ outcomes }: Run): boolean => outcomes.every(({ error }) => error === undefined);
  let compared = 0;
  for (const input of inputs) {
    const usual = await run(input, input.usual, redis, clock);
    for (const form of Object.keys(forms) as Form[]) {
      // The random sequences have ordinary options, but no numeric ids.
      if (form === 'number' && input.kind !== 'argument') continue;
      await t.test(`${input.name}: ${form}`, async () => {
        const value = forms[form](input.usual);
        const actual = await run(input, value, quorate, clock);
        if (!unspecified[input.name]?.includes(form)) {
          const expected =
            form === 'number' ? usual : await run(input, meaningOf(input, value), redis, clock);
          compared += Number(isAccepted(expected));
          if (isAccepted(expected)) return assert.deepEqual(actual, expected);
        }
        const harmed = untouched(usual).filter((id) => !untouched(actual).includes(id));
        assert.deepEqual(harmed, [], 'the value harms no job that the usual value leaves alone');
      });
    }
  }
  t.diagnostic(`Redis accepts ${compared} values of ${inputs.length} inputs`);
  assert.ok(compared > 4 * inputs.length, 'most values are compared with Redis');
});
