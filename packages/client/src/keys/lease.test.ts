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

/** Why a lease of a minute is lost if its renewals get these results. The last one repeats. */
async function lossAfter(results: readonly UnaryResult[], stepMs = 1_000): Promise<QuorateError> {
  const grant = LeaseGrantResponse.encode(LeaseGrantResponse.create({ header, ID: 1n, TTL: 60 })).finish();
  let renewals = 0;
  const answer = (path: string): UnaryResult => {
    if (path === leaseService.methods.leaseGrant.path) return { ok: true, body: grant };
    renewals += 1;
    return results[Math.min(renewals, results.length) - 1] ?? assert.fail('the lease was renewed');
  };
  const connection: Connection = {
    isReady: true,
    connect: () => Promise.resolve('ready'),
    forgetFailure: () => undefined,
    unary: ({ path }) => Promise.resolve(answer(path)),
    openStream: () => assert.fail('a stream was opened'),
    close: () => undefined,
  };
  const clock = new ManualClock();
  await using client = new QuorateClient({
    ...{ endpoints: '127.0.0.1:1', retry: { retriesMax: 0 }, clock },
    connect: () => connection,
  });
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

test('a pause of the process is not reported as an outage', async () => {
  const loss = await lossAfter([], 60_000);
  assert.match(loss.message, /this process was paused or too busy/);
  assert.equal(causeOf(loss), null);
});

test('a lease is lost if a restored cluster renews it', async () => {
  assert.match((await lossAfter([renewed(), renewed(0xc2n)])).message, /the cluster was restored/);
  // A response without a cluster id proves nothing.
  assert.equal(causeOf(await lossAfter([renewed(0n), noLeader])), 'no-leader');
});

test('a lease is lost if a second restore with the same cluster id renews it', async () => {
  const details = `${otherCluster} c1 with history b, not to c1 with history a; it was restored`;
  const loss = await lossAfter([refused(grpcStatus.unavailable, details), renewed(0xc1n, 0xbn)]);
  assert.match(loss.message, /the cluster was restored/);
});
