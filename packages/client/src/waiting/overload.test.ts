import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { grpcStatus, localStatus } from '@quorate/grpc/client';
import { QuorateClient, type QuorateClientOptions, QuorateError } from '../index.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { ScriptedVoters } from '../testing/scripted-voters.ts';
import type { UnaryAttempt, UnaryResult } from '../transport/connection.ts';
import { toFailure } from '../transport/transport-failure.ts';

const stepMs = 10;
const late = toFailure(localStatus(grpcStatus.deadlineExceeded, 'late'));

type Load = {
  readonly options?: Partial<QuorateClientOptions>;
  /** The server works on one request at a time for so long, also on those that were given up. */
  readonly workMs: number;
  readonly roundTripMs: (nowMs: number) => number;
  readonly callsPerStep: (nowMs: number) => number;
  readonly call: (client: QuorateClient, number: number) => Promise<unknown>;
};

/** Makes calls for 16 s of a manual clock, with a timeout of 2 s. Returns how they ended in each 2 s after the first four. */
async function run({ options, workMs, roundTripMs, callsPerStep, call }: Load) {
  const [clock, voters] = [new ManualClock(), new ScriptedVoters()];
  const beginMs = clock.nowMs();
  const nowMs = (): number => clock.nowMs() - beginMs;
  let freeMs = 0;
  const connection = voters.connect('n1:2379');
  const unary = async (attempt: UnaryAttempt): Promise<UnaryResult> => {
    if (attempt.operation === null) return connection.unary(attempt);
    freeMs = Math.max(freeMs, nowMs()) + workMs;
    const takesMs = freeMs - nowMs() + roundTripMs(nowMs());
    await new Promise<void>((end) => clock.setTimer(Math.min(takesMs, attempt.timeoutMs), end));
    return takesMs < attempt.timeoutMs ? { ok: true, body: new Uint8Array() } : { ok: false, failure: late };
  };
  const connect = () => ({ ...connection, takesPutMany: false, unary });
  const client = new QuorateClient({
    endpoints: 'n1:2379',
    connect,
    clock,
    timeoutMs: 2_000,
    preferLeader: false,
    ...options,
  });
  const periods = Array.from({ length: 10 }, () => ({ done: 0, early: 0, late: 0 }));
  const errors: QuorateError[] = [];
  for (let number = 0; nowMs() < 19_000; clock.advance(stepMs)) {
    const askedMs = nowMs();
    const count = (end: 'done' | 'early' | 'late'): void =>
      void (periods[Math.floor(nowMs() / 2_000)]![end] += 1);
    for (let left = askedMs < 16_000 ? callsPerStep(askedMs) : 0; left > 0; left -= 1) {
      call(client, number++).then(
        () => count('done'),
        (error: unknown) => {
          assert.ok(error instanceof QuorateError);
          errors.push(error);
          count(error.outcome === 'none' && nowMs() - askedMs < 2_000 ? 'early' : 'late');
        },
      );
    }
    await nextIteration();
  }
  await client.close();
  assert.equal(clock.pending, 0);
  return { periods: periods.slice(2, 8), errors };
}

const manyKeys: Load['call'] = (client, number) => client.delete(`${number}`);
const kindsInTurn: Load['call'] = (client, number) => client.delete('a', { previous: number % 2 === 0 });

const overloads: Record<string, [Load, RegExp]> = {
  'a key whose writes each take a round trip': [
    { workMs: 0, roundTripMs: () => 30, callsPerStep: () => 1, call: kindsInTurn },
    /^no answer in time to an earlier write to the same key/,
  ],
  'the slots of the client': [
    {
      options: { callsMax: 3 },
      workMs: 0,
      roundTripMs: () => 90,
      callsPerStep: () => 1,
      call: (client) => client.get('a'),
    },
    /^the call cannot be sent in time: 3 calls are in flight/,
  ],
  'a server that refuses nothing, with 30 busy keys': [
    {
      workMs: 30,
      roundTripMs: () => 10,
      callsPerStep: () => 1,
      call: (client, number) => manyKeys(client, number % 30),
    },
    /cannot be sent in time|was not sent/,
  ],
  'a server that refuses nothing': [
    { workMs: 30, roundTripMs: () => 10, callsPerStep: () => 1, call: manyKeys },
    /^the call cannot be sent in time/,
  ],
};

for (const [what, [load, message]] of Object.entries(overloads)) {
  test(`at three times the capacity of ${what}, the rate stays and the rest fails early`, async () => {
    const { periods, errors } = await run(load);
    // The capacity is 66 in a period.
    assert.ok(
      periods.every((period) => period.done >= 60 && period.late === 0),
      JSON.stringify(periods),
    );
    assert.ok(errors.some((error) => error.code === 'deadline-exceeded' && message.test(error.message)));
  });
}

/** A round trip that jumps between these bounds every 600 ms. */
function wandering(minMs: number, maxMs: number): Load['roundTripMs'] {
  const shares = [0, 1, 0.1, 0.6, 0.9, 0, 0, 0.4, 1, 1, 0.3];
  return (nowMs) => minMs + (maxMs - minMs) * shares[Math.floor(nowMs / 600) % shares.length]!;
}

const withinCapacity: Record<string, Load> = {
  'a round trip that wanders around a quarter of the timeout': {
    workMs: 0,
    roundTripMs: wandering(250, 750),
    callsPerStep: () => 1,
    call: manyKeys,
  },
  'a round trip that wanders up to 90 % of the timeout': {
    workMs: 0,
    roundTripMs: wandering(20, 1_800),
    callsPerStep: () => 1,
    call: manyKeys,
  },
  'a round trip of 40 % of the timeout': {
    workMs: 0,
    roundTripMs: () => 800,
    callsPerStep: () => 2,
    call: manyKeys,
  },
  'a stall of half the timeout': {
    workMs: 0,
    roundTripMs: (nowMs) => 20 + (nowMs >= 5_000 ? Math.max(0, 6_000 - nowMs) : 0),
    callsPerStep: () => 2,
    call: manyKeys,
  },
  'a burst that takes most of the timeout': {
    workMs: 0,
    roundTripMs: () => 20,
    callsPerStep: (nowMs) => (nowMs === 5_000 ? 90 : 0),
    call: kindsInTurn,
  },
  'a burst after an impatient write': {
    workMs: 0,
    roundTripMs: () => 200,
    callsPerStep: (nowMs) => ({ 0: 1, 1_000: 1, 2_000: 800 })[nowMs] ?? 0,
    call: (client, number) =>
      number === 1 ? assert.rejects(client.delete('a', { timeoutMs: 50 })) : manyKeys(client, number),
  },
  'a burst that needs the slots for 90 % of the timeout': {
    options: { callsMax: 30 },
    workMs: 0,
    roundTripMs: () => 300,
    callsPerStep: (nowMs) => (nowMs === 5_000 ? 180 : 0),
    call: (client) => client.get('a'),
  },
  'a leader that moves far away': {
    workMs: 0,
    roundTripMs: (nowMs) => (nowMs < 5_000 ? 10 : 500),
    callsPerStep: () => 2,
    call: manyKeys,
  },
};

for (const [what, load] of Object.entries(withinCapacity)) {
  test(`no write fails with ${what}`, async () => {
    assert.deepEqual((await run(load)).errors.map(({ message }) => message).slice(0, 3), []);
  });
}

for (const [what, roundTripMs, recoveredPeriod] of [
  ['a short', () => 20, 1],
  ['an uneven', wandering(250, 750), 1],
  ['a long', () => 1_100, 5],
] as const) {
  test(`the whole rate returns after writes have timed out in a stall, with ${what} round trip`, async () => {
    const { periods, errors } = await run({
      workMs: 0,
      roundTripMs: (nowMs) => roundTripMs(nowMs) + (nowMs >= 2_000 ? Math.max(0, 5_000 - nowMs) : 0),
      callsPerStep: () => 1,
      call: manyKeys,
    });
    assert.ok(errors.length > 0);
    assert.ok(
      periods.slice(recoveredPeriod).every(({ early, late }) => early + late === 0),
      JSON.stringify(periods),
    );
  });
}

/** Every slot is taken soon after the stall begins, and the client then needs some rounds for the calls that have waited. */
function stallWithBacklog(stallMs: number): Load {
  return {
    options: { callsMax: 20 },
    workMs: 0,
    roundTripMs: (nowMs) => 50 + (nowMs >= 5_000 ? Math.max(0, 5_000 + stallMs - nowMs) : 0),
    callsPerStep: () => 2,
    call: manyKeys,
  };
}

test('the calls that have waited in the client during a stall are served after it', async () => {
  assert.equal((await run(stallWithBacklog(1_300))).errors.length, 0);
});

test('a stall amid a burst does not end the rest of it', async () => {
  const callsPerStep = (nowMs: number): number => (nowMs === 4_800 ? 200 : 0);
  assert.equal((await run({ ...stallWithBacklog(1_100), callsPerStep })).errors.length, 0);
});

test('a stall that makes some calls late does not cost those that still have time', async () => {
  // In 200 ms, 40 calls are made that have less than a fifth of their time left when the stall ends.
  const { length } = (await run(stallWithBacklog(1_750))).errors;
  assert.ok(length <= 40, `${length} calls have failed`);
});
