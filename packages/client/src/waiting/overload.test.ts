import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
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
    await nextTurn();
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
    /^the write cannot be sent in time: \d+ earlier writes to the same key .* about 34 are answered/,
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

const withinCapacity: Record<string, Load> = {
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
