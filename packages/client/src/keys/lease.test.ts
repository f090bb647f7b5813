import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { grpcStatus } from '@quorate/grpc/client';
import { LeaseGrantResponse, LeaseKeepAliveResponse, leaseService } from '@quorate/protocol';
import type { Connection, UnaryResult } from '../transport/connection.ts';
import { otherCluster } from '../transport/transport-failure.ts';
import { QuorateClient } from '../quorate-client.ts';
import { QuorateError } from '../quorate-error.ts';
import { ManualClock } from '../testing/manual-clock.ts';

const header = { clusterId: 0xc1n, historyId: 0xan, revision: 1 };
const grant = LeaseGrantResponse.encode(LeaseGrantResponse.create({ header, ID: 1n, TTL: 60 })).finish();
const denied = refused(grpcStatus.permissionDenied, 'etcdserver: permission denied');
const noLeader = refused(grpcStatus.unavailable, 'etcdserver: no leader');
const timedOut = refused(grpcStatus.deadlineExceeded, 'no answer within 1 ms');

function refused(grpcCode: number, details: string): UnaryResult {
  return { ok: false, failure: { grpcCode, details, isStated: true, statedOutcome: null, neverSent: false } };
}

function renewed(clusterId = header.clusterId, historyId = header.historyId): UnaryResult {
  const response = LeaseKeepAliveResponse.create({
    header: { ...header, clusterId, historyId },
    ID: 1n,
    TTL: 60,
  });
  return { ok: true, body: LeaseKeepAliveResponse.encode(response).finish() };
}

function clientOf(clock: ManualClock, answer: (path: string) => UnaryResult): QuorateClient {
  const connection: Connection = {
    isReady: true,
    connect: () => Promise.resolve('ready'),
    forgetFailure: () => undefined,
    unary: ({ path }) => Promise.resolve(answer(path)),
    openStream: () => assert.fail('a stream was opened'),
    close: () => undefined,
  };
  return new QuorateClient({
    ...{ endpoints: '127.0.0.1:1', retry: { retriesMax: 0 }, clock },
    connect: () => connection,
  });
}

/** Whether a lease of a minute is kept if its grant, which may take 100 s, and its renewals take so long. */
async function isKept(grantMs: number, renewalMs: number, renewal = renewed()): Promise<boolean> {
  const clock = new ManualClock();
  await using client = clientOf(clock, (path) => {
    const isGrant = path === leaseService.methods.leaseGrant.path;
    clock.advance(isGrant ? grantMs : renewalMs);
    return isGrant ? { ok: true, body: grant } : renewal;
  });
  const lease = await client.grantLease({ ttlSeconds: 60, timeoutMs: 100_000 });
  while (clock.nowMs() < 300_000) {
    clock.advance(1_000);
    if (lease.safeForMs === 0) return false;
    await setImmediate();
  }
  return true;
}

/** Why a lease of a minute is lost if its renewals get these results. The last one repeats. */
async function lossAfter(results: readonly UnaryResult[], stepMs = 1_000): Promise<QuorateError> {
  let renewals = 0;
  const answer = (path: string): UnaryResult => {
    if (path === leaseService.methods.leaseGrant.path) return { ok: true, body: grant };
    renewals += 1;
    return results[Math.min(renewals, results.length) - 1] ?? assert.fail('the lease was renewed');
  };
  const clock = new ManualClock();
  await using client = clientOf(clock, answer);
  const { lost } = await client.grantLease({ ttlSeconds: 60 });
  while (!lost.aborted && clock.nowMs() < 600_000) {
    clock.advance(stepMs);
    await setImmediate();
  }
  const reason: unknown = lost.reason;
  assert.ok(reason instanceof QuorateError, 'the lease is lost');
  assert.equal(reason.code, 'lease-lost');
  return reason;
}

function causeOf({ cause }: QuorateError): string | null {
  return cause instanceof QuorateError ? cause.code : null;
}

test('the loss of a lease names the refusal of its renewals', async () => {
  const loss = await lossAfter([noLeader, denied]);
  assert.match(loss.message, /^the lease was not renewed in time: .*permission denied/);
  assert.match(loss.hint ?? '', /permission to write all its keys/);
  assert.equal(causeOf(loss), 'permission-denied');
});

test('a timeout does not hide the error before it, but a successful renewal does', async () => {
  assert.equal(causeOf(await lossAfter([denied, timedOut])), 'permission-denied');
  assert.equal(causeOf(await lossAfter([denied, renewed(), timedOut])), 'deadline-exceeded');
});

test('a lease is kept after a slow grant, also one that took longer than the TTL', async () => {
  for (const grantMs of [0, 38_000, 45_000, 59_000, 90_000]) {
    assert.ok(await isKept(grantMs, 4_000), `a grant of ${grantMs} ms`);
  }
});

test('after a slow grant, the TTL counts from the request of the renewal', async () => {
  const clock = new ManualClock();
  await using client = clientOf(clock, (path) => {
    const isGrant = path === leaseService.methods.leaseGrant.path;
    clock.advance(isGrant ? 50_000 : 4_000);
    return isGrant ? { ok: true, body: grant } : renewed();
  });
  const lease = await client.grantLease({ ttlSeconds: 60, timeoutMs: 100_000 });
  assert.equal(lease.safeForMs, 56_000);
});

test('a lease is kept if the answers to its renewals are read late', async () => {
  assert.ok(await isKept(0, 25_000));
});

test('a slow grant resolves to a lost lease if the renewal fails, or the call has no time for it', async () => {
  assert.equal(await isKept(90_000, 0, noLeader), false);
  assert.equal(await isKept(100_000, 0), false);
});

test('a pause of the process is not reported as an outage', async () => {
  const loss = await lossAfter([], 60_000);
  assert.match(loss.message, /this process was paused or too busy/);
  assert.equal(causeOf(loss), null);
});

test('a lease is lost if a restored cluster renews it', async () => {
  assert.match((await lossAfter([renewed(), renewed(0xc2n)])).message, /the cluster was restored/);
  assert.equal(await isKept(45_000, 0, renewed(0xc2n)), false);
  // A response without a cluster id proves nothing.
  assert.equal(causeOf(await lossAfter([renewed(0n), noLeader])), 'no-leader');
});

test('a lease is lost if a second restore with the same cluster id renews it', async () => {
  const details = `${otherCluster} c1 with history b, not to c1 with history a; it was restored`;
  const loss = await lossAfter([refused(grpcStatus.unavailable, details), renewed(0xc1n, 0xbn)]);
  assert.match(loss.message, /the cluster was restored/);
});
