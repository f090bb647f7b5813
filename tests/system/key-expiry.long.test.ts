/** A key's expiry survives whatever its value survives: it is neither renewed nor lost. */
import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { runCommand } from '@quorate/cli/testing';
import { QuorateClient } from '@quorate/client';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import { missingCommand } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs, TestCluster } from './harness/test-cluster.ts';

const ttlSeconds = 3_600;
/** TTLs are whole seconds, and a way may round them twice. Members also know each other's wall-clock times only so well. */
const toleranceMs = 3_000;
/** The keys are so old before they move that a renewal is beyond the tolerance. */
const ageSeconds = 7;
const patience = '--timeout=5m';
const noEtcd = missingCommand('etcd', 'etcd-server') || missingCommand('etcdctl', 'etcd-client');

/** The wall-clock times between which a key ends. */
type End = { readonly fromMs: number; readonly untilMs: number };

/**
 * Where a key has arrived. `pausedMs` is the time of a move that carries seconds and no wall-clock time. A migration does so all the way,
 * because etcd has no wall-clock times, and an import from its last reading of the wall-clock time until its write.
 */
type Arrival = { readonly client: QuorateClient; readonly pausedMs?: number };

type Way = {
  readonly name: string;
  readonly startsIn?: 'etcd';
  readonly skip?: string | false;
  readonly move: (owned: AsyncDisposableStack) => Promise<Arrival>;
};

const shared = new AsyncDisposableStack();
let directory = '';
let cluster: TestCluster;
let etcd: QuorateClient;
const backupUrl = (): string => pathToFileURL(join(directory, 'backup')).href;

/** Runs a command in this process, against the cluster of this client. */
async function quorate(client: QuorateClient, args: readonly string[], stdin = ''): Promise<string> {
  const environment = { QUORATE_ENDPOINTS: client.endpoints.join() };
  const { code, stdout, stderr } = await runCommand(args, { environment, directory, stdin });
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

async function startEtcd(owned: AsyncDisposableStack, snapshot?: string): Promise<QuorateClient> {
  const { endpoint } = owned.use(await EtcdProcess.start({ snapshot }));
  return owned.use(new QuorateClient({ endpoints: endpoint, timeoutMs: requestTimeoutMs }));
}

/** Starts a cluster of one member, whose data directory `fill` may create first. */
async function startNew(
  owned: AsyncDisposableStack,
  fill?: (member: { dataDir: string; initialCluster: string; clientUrl: string }) => Promise<unknown>,
): Promise<QuorateClient> {
  const target = owned.use(await TestCluster.prepare({ members: 1, secure: false }));
  const { name, plan, peerUrl, clientUrl } = target.member(0);
  await fill?.({ dataDir: plan.dataDirectory, initialCluster: `${name}=${peerUrl}`, clientUrl });
  await target.startAll();
  return target.client;
}

async function restored(owned: AsyncDisposableStack, ...command: readonly string[]): Promise<Arrival> {
  const client = await startNew(owned, ({ dataDir, initialCluster }) =>
    quorate(cluster.client, [
      ...command,
      '--name=m1',
      `--data-dir=${dataDir}`,
      `--initial-cluster=${initialCluster}`,
    ]),
  );
  return { client };
}

async function exported(from: QuorateClient, to: QuorateClient): Promise<Arrival> {
  const file = await quorate(from, ['export', patience]);
  return paused(() => quorate(to, ['import', patience], file).then(() => to));
}

/** Measures a move during which the TTL stands still. */
async function paused(move: () => Promise<QuorateClient>): Promise<Arrival> {
  const startMs = Date.now();
  const client = await move();
  await client.count({ prefix: '' });
  return { client, pausedMs: Date.now() - startMs };
}

const ways: readonly Way[] = [
  {
    name: 'export and import',
    move: async (owned) => exported(cluster.client, await startNew(owned)),
  },
  {
    name: 'export, and import into etcd',
    skip: noEtcd,
    move: async (owned) => exported(cluster.client, await startEtcd(owned)),
  },
  {
    name: 'export from etcd, and import',
    startsIn: 'etcd',
    skip: noEtcd,
    move: async (owned) => exported(etcd, await startNew(owned)),
  },
  {
    name: 'a restore from a snapshot',
    move: async (owned) => {
      await quorate(cluster.client, ['snapshot', 'save', patience, 'quorate.snapshot']);
      return restored(owned, 'snapshot', 'restore', 'quorate.snapshot');
    },
  },
  {
    name: 'a restore from the continuous backup',
    move: async (owned) => {
      const { revision } = await cluster.client.rangePage({ prefix: '' });
      const moment = [backupUrl(), `--revision=${revision}`];
      await eventually('the backup has the keys', () =>
        quorate(cluster.client, ['snapshot', 'convert', ...moment, 'probe']),
      );
      return restored(owned, 'backup', 'restore', ...moment);
    },
  },
  {
    name: 'a migration from etcd',
    startsIn: 'etcd',
    skip: noEtcd,
    move: (owned) =>
      paused(() =>
        startNew(owned, async ({ dataDir, initialCluster, clientUrl }) => {
          const members = [`--initial-cluster=${initialCluster}`, `--client-urls=m1=${clientUrl}`];
          await quorate(etcd, [
            'migrate',
            patience,
            `--from=${etcd.endpoints.join()}`,
            '--output-dir=moved',
            ...members,
          ]);
          await rename(join(directory, 'moved/m1.quorate'), dataDir);
        }),
      ),
  },
  {
    name: 'a migration to etcd',
    skip: noEtcd,
    move: (owned) =>
      paused(async () => {
        await quorate(cluster.client, ['snapshot', 'save', patience, 'etcd.db', '--format=etcd']);
        return startEtcd(owned, join(directory, 'etcd.db'));
      }),
  },
  {
    name: 'a failover',
    move: async () => {
      await (await cluster.leader()).kill();
      await cluster.leader();
      return cluster;
    },
  },
  {
    name: 'a restart',
    move: async () => {
      await Promise.all(cluster.running.map((member) => member.kill()));
      await cluster.startAll();
      return cluster;
    },
  },
  {
    name: 'an undo',
    move: async () => {
      const { revision } = await cluster.client.delete('code');
      await quorate(cluster.client, [
        'undo',
        patience,
        '--state-dir=undo',
        '--prefix=code',
        `--to=${revision - 1}`,
        '--yes',
      ]);
      return cluster;
    },
  },
];

/** Puts the key, and returns when it ends. */
async function putExpiring(put: () => Promise<unknown>): Promise<End> {
  const fromMs = Date.now() + ttlSeconds * 1000;
  await put();
  return { fromMs, untilMs: Date.now() + ttlSeconds * 1000 };
}

async function readEnd(client: QuorateClient): Promise<End> {
  const beforeMs = Date.now();
  const seconds = await client.ttl('code');
  assert(seconds !== null, 'the key is lost');
  assert(seconds !== Infinity, 'the key has become permanent');
  return { fromMs: beforeMs + seconds * 1000, untilMs: Date.now() + (seconds + 1) * 1000 };
}

describe('a key keeps its expiry through', () => {
  const ends = new Map<QuorateClient, End>();

  before(async () => {
    directory = shared.use(await TemporaryDirectory.create()).path;
    const flags = [`--backup-url=${backupUrl()}`];
    cluster = shared.use(await TestCluster.start({ flags, secure: false, electionTimeoutMs: 3_000 }));
    const { client } = cluster;
    ends.set(client, await putExpiring(() => client.put('code', '1234', { ttlSeconds })));
    if (noEtcd === false) {
      etcd = await startEtcd(shared);
      const put = async () =>
        etcd.put('code', '1234', { lease: (await etcd.createLease({ ttlSeconds })).id });
      ends.set(etcd, await putExpiring(put));
    }
    for (const each of ends.keys()) {
      await eventually('the key has aged', async () =>
        assert((await each.ttl('code'))! < ttlSeconds - ageSeconds),
      );
    }
  });
  after(() => shared.disposeAsync());

  for (const { name, startsIn, skip = false, move } of ways) {
    test(name, { skip }, async () => {
      await using owned = new AsyncDisposableStack();
      const original = ends.get(startsIn === 'etcd' ? etcd : cluster.client)!;
      const { client, pausedMs = 0 } = await move(owned);
      const end = await readEnd(client);
      assert.equal((await client.get('code'))?.text(), '1234');
      const [lateMs, earlyMs] = [end.fromMs - original.untilMs - pausedMs, original.fromMs - end.untilMs];
      assert(lateMs <= toleranceMs, `the key ends at least ${lateMs} ms late`);
      assert(earlyMs <= toleranceMs, `the key ends at least ${earlyMs} ms early`);
    });
  }
});
