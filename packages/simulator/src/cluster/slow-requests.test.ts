import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ApiError, type ApiMethod, type IncomingCall, SlowRequests, startSimulatedApi } from '@quorate/api';
import { testClients } from '@quorate/api/testing';
import {
  fastWritesService,
  kvService,
  leaseService,
  type MethodDescription,
  OperationBatch,
  OperationMethod,
  operationsService,
  PutManyRequest,
  PutRequest,
  RangeRequest,
  RecordRequest,
  RecordResponse,
  sessionsService,
} from '@quorate/protocol';
import { seededRandom } from '@quorate/raft/testing';
import { silentLogger } from '@quorate/replica/testing';
import { QuietCluster } from '../testing/quiet-cluster.ts';
import type { SimulatedMember } from './simulated-member.ts';

type Line = {
  readonly method: string;
  readonly status: string;
  readonly stage: string;
  readonly leftOut: number;
};

/** Longer than the threshold, and too short for a leader to hand over. */
const delayMs = 250;
const bytes = (text: string): Uint8Array => Buffer.from(text);
const key = bytes('secret-key');
const value = bytes('secret-value');

/** A member of a quiet cluster whose requests are timed, and a remote client of it. */
class TimedMember {
  readonly quiet: QuietCluster;
  readonly member: SimulatedMember;
  readonly slow: SlowRequests;
  readonly lines: Line[] = [];
  readonly messages: string[] = [];
  readonly #methods: ReadonlyMap<string, ApiMethod>;
  session = 0n;
  timeoutMs: number | null = null;
  connection: IncomingCall['connection'] = { remoteAddress: '10.0.0.9' };

  private constructor(quiet: QuietCluster, member: SimulatedMember) {
    const replica = member.replica ?? assert.fail();
    const warn = (fields: object, message: string): void => {
      assert.doesNotMatch(JSON.stringify([fields, message]), /secret/);
      this.lines.push(fields as Line);
      this.messages.push(message);
    };
    this.quiet = quiet;
    this.member = member;
    this.slow = new SlowRequests({
      member: replica,
      logger: { warn },
      thresholdMs: 100,
      clients: testClients(replica.clock),
    });
    const { name } = member.identity;
    const host = { member: replica, name, clientUrls: [`http://${name}:2379`], clock: replica.clock };
    const rest = { random: seededRandom(1), logger: silentLogger, version: 'test', tickMs: 100 };
    const passwords = { hash: async () => '', verify: async () => false };
    const options = { ...host, ...rest, electionTimeoutMs: 2000 };
    this.#methods = startSimulatedApi(options, { passwords }, this.slow).methods;
  }

  static async start(role: 'leader' | 'follower', mode: 'pipelined' | 'nilext' = 'pipelined') {
    const quiet = await QuietCluster.start({
      mode,
      preVote: true,
      checkQuorum: true,
      tickMs: 100,
      electionTimeoutTicks: 20,
      reads: 'read-index',
      limits: {
        appendMaxEntries: null,
        inflightMaxMessages: null,
        inflightMaxBytes: null,
        applyMaxEntries: 1000,
        uncommittedMaxBytes: 1_000_000,
        pendingReadsMax: 1000,
        pendingProposalsMax: 1000,
      },
    });
    await pass(quiet, 1000);
    const { members, leader } = quiet.cluster;
    const member = members.find((each) => (each === leader) === (role === 'leader')) ?? assert.fail();
    const timed = new TimedMember(quiet, member);
    await pass(quiet, 1000);
    ({ session: timed.session } = await quiet.answerOf(async () =>
      timed.call(sessionsService.methods.open, { idleMs: 600_000 }),
    ));
    await pass(quiet, 100);
    return timed;
  }

  async call<Request, Response>(rpc: MethodDescription<Request, Response, false, false>, request: Request) {
    const method = this.#methods.get(rpc.path);
    assert(method?.kind === 'unary');
    return rpc.response.decode(await method.invoke(rpc.request.encode(request).finish(), this.#incoming()));
  }

  /** Sends one message on a stream, and returns the bytes of the answers. */
  async send(path: string, message: Uint8Array): Promise<readonly Uint8Array[]> {
    const method = this.#methods.get(path);
    assert(method?.kind === 'bidi-stream');
    const requests = (async function* () {
      yield [message];
    })();
    const answers = await Array.fromAsync(method.invoke(requests, this.#incoming()));
    return answers.flatMap((joined) => [...joined]);
  }

  async operate(method: OperationMethod, ...requests: readonly Uint8Array[]): Promise<void> {
    const operations = requests.map((request, id) => ({ id, method, request, sequence: 0, nonce: 0 }));
    const batch = OperationBatch.create({ operations });
    await this.send(operationsService.methods.execute.path, OperationBatch.encode(batch).finish());
  }

  /** Runs a request to its end, also if it fails. Returns the lines as `method status stage`. */
  async linesOf(request: Request): Promise<readonly string[]> {
    await this.quiet.answerOf(async () =>
      request(this).catch((error: unknown) => assert(error instanceof ApiError)),
    );
    return this.lines.map(({ method, status, stage }) => `${method} ${status} ${stage}`);
  }

  slowDownDisk(ms = delayMs): void {
    this.member.disk.trouble.syncExtraUs = ms * 1000;
  }

  /** The network draws each delay, from half of the given time on. */
  slowDownLinks(): void {
    const { members, network } = this.quiet.cluster;
    for (const { identity } of members)
      network.paths.slowDown(this.member.identity.host, identity.host, 2 * delayMs * 1000);
  }

  /** Blocks the event loop just after the next request has begun. */
  blockLoop(): void {
    this.quiet.kernel.schedule(1, () => this.member.pause());
    this.quiet.cluster.afterMs(delayMs, () => this.member.resume());
  }

  #incoming(): IncomingCall {
    const { timeoutMs, connection } = this;
    return { timeoutMs, connection, signal: new AbortController().signal, metadata: () => null };
  }
}

type Request = (timed: TimedMember) => Promise<unknown>;

async function pass({ kernel }: QuietCluster, ms: number): Promise<void> {
  await kernel.run(kernel.nowUs + ms * 1000, () => false);
}

const encodedPut = PutRequest.encode(PutRequest.create({ key, value })).finish();
const put: Request = async (timed) => timed.call(kvService.methods.put, PutRequest.create({ key, value }));
const get: Request = async (timed) => timed.call(kvService.methods.range, RangeRequest.create({ key }));
const sharedPuts: Request = async (timed) =>
  timed.operate(OperationMethod.PUT, encodedPut, encodedPut, encodedPut);
const streamedGet: Request = async (timed) =>
  timed.operate(OperationMethod.RANGE, RangeRequest.encode(RangeRequest.create({ key })).finish());
const putMany: Request = async (timed) => {
  const lists = { keys: [key, key], values: [value, value], sequences: [1, 2], nonces: [1, 2] };
  const request = { session: timed.session, firstIncomplete: 1, ...lists };
  return timed.operate(OperationMethod.PUT_MANY, PutManyRequest.encode(request).finish());
};
const fastPut: Request = async (timed) => {
  const { clock } = timed.member;
  const operation = { $case: 'put', put: PutRequest.create({ key, value }) } as const;
  const writes = [{ sequence: 1, nonce: 1, timestamp: Math.round((clock?.wallMs() ?? 0) * 1000), operation }];
  const request = { voters: [1n, 2n, 3n], session: timed.session, firstIncomplete: 1, writes };
  const [answer] = await timed.send(
    fastWritesService.methods.record.path,
    RecordRequest.encode(request).finish(),
  );
  assert.deepEqual(RecordResponse.decode(answer ?? assert.fail()).acknowledged, [1]);
};

const faults = {
  flush: (timed: TimedMember) => timed.slowDownDisk(),
  replication: (timed: TimedMember) => timed.slowDownLinks(),
  'event-loop': (timed: TimedMember) => timed.blockLoop(),
};

for (const role of ['leader', 'follower'] as const) {
  describe(`the log of a ${role}`, () => {
    test('names a slow disk, slow peers and a blocked event loop, for every kind of write', async () => {
      for (const [stage, inject] of Object.entries(faults)) {
        const timed = await TimedMember.start(role);
        // The counts add up, and only the first request gets a line.
        for (const [request, count] of [
          [put, 1],
          [sharedPuts, 4],
          [putMany, 6],
        ] as const) {
          inject(timed);
          assert.deepEqual(await timed.linesOf(request), [`KV/Put ok ${stage}`]);
          assert.deepEqual(timed.slow.lastMinute().most, { stage, count });
        }
      }
    });

    test('names slow peers and a blocked event loop for a read', async () => {
      for (const stage of ['replication', 'event-loop'] as const) {
        const timed = await TimedMember.start(role);
        for (const [request, count] of [
          [get, 1],
          [streamedGet, 2],
        ] as const) {
          faults[stage](timed);
          assert.deepEqual(await timed.linesOf(request), [`KV/Range ok ${stage}`]);
          assert.deepEqual(timed.slow.lastMinute().most, { stage, count });
        }
      }
    });

    test('names the disk for a read that waits for the flush of an earlier write', async () => {
      const timed = await TimedMember.start(role);
      timed.slowDownDisk();
      void put(timed);
      await pass(timed.quiet, 50);
      await timed.linesOf(get);
      assert.deepEqual(timed.slow.lastMinute().most, { stage: 'flush', count: 2 });
    });

    test('names the stage in which a write has timed out', async () => {
      for (const stage of ['flush', 'replication'] as const) {
        const timed = await TimedMember.start(role);
        timed.timeoutMs = 150;
        faults[stage](timed);
        assert.deepEqual(await timed.linesOf(put), [`KV/Put unavailable ${stage}`]);
      }
    });

    test('blames the peers, and not its own disk, if their disks are slow', async () => {
      const timed = await TimedMember.start(role);
      for (const { disk } of timed.quiet.cluster.members) disk.trouble.syncExtraUs = delayMs * 1000;
      timed.slowDownDisk(0);
      assert.deepEqual(await timed.linesOf(put), ['KV/Put ok replication']);
    });

    test('names the disk for every write of a steady load if all disks are slow', async () => {
      const timed = await TimedMember.start(role);
      for (const { disk } of timed.quiet.cluster.members) disk.trouble.syncExtraUs = 150_000;
      for (let count = 0; count < 50; count += 1) {
        void put(timed);
        await pass(timed.quiet, 20);
      }
      await pass(timed.quiet, 1000);
      assert.deepEqual(timed.slow.lastMinute().most, { stage: 'flush', count: 50 });
      assert.equal(timed.lines.length, 1);
    });

    test('names the disk for a one-round-trip write', async () => {
      const timed = await TimedMember.start(role, 'nilext');
      timed.slowDownDisk();
      assert.deepEqual(await timed.linesOf(fastPut), ['FastWrites/Record ok flush']);
    });

    test('names the peers for a question about a lease', async () => {
      const timed = await TimedMember.start(role);
      timed.slowDownLinks();
      const ask: Request = async () =>
        timed.call(leaseService.methods.leaseTimeToLive, { ID: 1n, keys: false });
      assert.deepEqual(await timed.linesOf(ask), ['Lease/LeaseTimeToLive ok replication']);
    });
  });
}

test('a read that waits until one-round-trip writes are ordered names the disk', async () => {
  const timed = await TimedMember.start('leader', 'nilext');
  timed.slowDownDisk();
  void fastPut(timed);
  await pass(timed.quiet, 1);
  await timed.linesOf(get);
  assert.deepEqual(timed.slow.lastMinute().most, { stage: 'flush', count: 2 });
});

test('a write without a leader has waited in the queue', async () => {
  const timed = await TimedMember.start('follower');
  for (const member of timed.quiet.cluster.members) if (member !== timed.member) member.pause();
  await timed.quiet.until(() => timed.member.replica?.status().leader === null);
  assert.deepEqual(await timed.linesOf(put), ['KV/Put unavailable queue']);
});

test('a request that arrives while the event loop is blocked is logged, unless it comes from the same process', async () => {
  for (const isRemote of [true, false]) {
    const timed = await TimedMember.start('leader');
    if (!isRemote) timed.connection = {};
    timed.blockLoop();
    timed.member.life?.after(50_000, () => void put(timed));
    await pass(timed.quiet, 1000);
    assert.match(
      timed.messages.join(),
      isRemote ? /^slow request: KV\/Put took up to \d+ ms, mostly in event-loop/ : /^$/,
    );
    // A later request has not waited for that stall.
    await timed.linesOf(put);
    assert.equal(timed.slow.lastMinute().slowCount, isRemote ? 1 : 0);
  }
});

test('a call that is long by design is not logged', async () => {
  const timed = await TimedMember.start('leader');
  assert.deepEqual(await timed.linesOf(put), []);
  timed.slowDownDisk();
  const compact: Request = async () =>
    timed.call(kvService.methods.compact, { revision: 1, physical: false });
  assert.deepEqual(await timed.linesOf(compact), []);
});
