import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { EngineError } from '@quorate/kv';
import { RepairingServer } from './repairing-server.ts';
import type { RunningServer } from './running-server.ts';

/** A server that runs until it is told that it has failed. */
class SimulatedServer implements RunningServer {
  readonly clientUrls = [];
  readonly metricsUrls = [];
  readonly memcachedUrls = [];
  readonly peerUrls = [];
  readonly methods = new Map();
  readonly readiness = Promise.withResolvers<void>();
  readonly ready = this.readiness.promise;
  readonly #failing = Promise.withResolvers<Error>();
  readonly failed = this.#failing.promise;
  readonly #closeFailure: Error | null;
  isClosed = false;

  constructor(closeFailure: Error | null = null) {
    this.#closeFailure = closeFailure;
  }

  fail(error: Error): void {
    this.#failing.resolve(error);
  }

  status(): never {
    assert.fail('nobody asks');
  }

  peers(): never {
    assert.fail('nobody asks');
  }

  async close(): Promise<void> {
    this.isClosed = true;
    if (this.#closeFailure !== null) throw this.#closeFailure;
  }
}

const damage = new EngineError('damaged', 'the state machine is damaged', { path: 'state' });

test('is ready when a repaired member is', async () => {
  const [damaged, repaired] = [new SimulatedServer(), new SimulatedServer()];
  const starts = [damaged, repaired].values();
  const start = async (): Promise<RunningServer> => starts.next().value ?? assert.fail('a third start');
  const server = await RepairingServer.open(start, { logger: new RecordingLogger() });
  damaged.fail(damage);
  repaired.readiness.resolve();
  await server.ready;
  await server.close();
});

test('calling off the start has no effect on a repair long afterwards', async () => {
  const calledOff = new AbortController();
  const servers = [new SimulatedServer(), new SimulatedServer()];
  const restarted = Promise.withResolvers<boolean>();
  const starts = servers.values();
  const server = await RepairingServer.open(
    async (signal) => {
      const next = starts.next().value;
      assert(next !== undefined);
      if (next === servers[1]) restarted.resolve(signal?.aborted === true);
      return next;
    },
    { logger: new RecordingLogger(), signal: calledOff.signal },
  );
  calledOff.abort();
  servers[0]?.fail(damage);
  assert.equal(await restarted.promise, false);
  await server.close();
  assert(servers.every(({ isClosed }) => isClosed));
});

test('closing calls off a repair that waits for other members', async () => {
  const first = new SimulatedServer();
  const restarted = Promise.withResolvers<null>();
  let starts = 0;
  const server = await RepairingServer.open(
    async (signal) => {
      starts += 1;
      if (starts === 1) return first;
      restarted.resolve(null);
      assert(signal !== undefined);
      await once(signal, 'abort');
      throw new Error('the start was called off');
    },
    { logger: new RecordingLogger() },
  );
  let failure: Error | null = null;
  void server.failed.then((error) => {
    failure = error;
  });
  first.fail(damage);
  await restarted.promise;
  await server.close();
  assert.equal(failure, null, 'to be closed is no failure');
});

test('a damaged member that cannot close everything is repaired all the same', async () => {
  const first = new SimulatedServer(new Error('the disk is busy'));
  const second = new SimulatedServer();
  const restarted = Promise.withResolvers<null>();
  let starts = 0;
  const server = await RepairingServer.open(
    async () => {
      starts += 1;
      if (starts === 1) return first;
      restarted.resolve(null);
      return second;
    },
    { logger: new RecordingLogger() },
  );
  first.fail(damage);
  assert.equal(await Promise.race([restarted.promise, server.failed]), null);
  await server.close();
  assert(second.isClosed);
});
