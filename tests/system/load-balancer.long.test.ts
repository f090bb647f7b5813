/** Runs the documented load balancers side by side in front of one cluster, each as the only address of a program. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LinkProxy, Network, PreciseClock } from '@quorate/bench';
import type { QuorateClientOptions } from '@quorate/client';
import { onLoopback } from '../../benchmarks/src/ill-leader/behind-haproxy.ts';
import { BalancedProgram, lockTtlSeconds } from './harness/balanced-program.ts';
import { type BalancerProgram, startBalancer } from './harness/balancer.ts';
import { MutualTls } from './harness/cluster-security.ts';
import { missingCommand } from './harness/command.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { MemberProcess } from './harness/member-process.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { TestCluster } from './harness/test-cluster.ts';

const isShort = process.env['QUORATE_TEST_SHORT'] !== undefined;
const skip = ['haproxy', 'nginx', 'caddy'].map((name) => missingCommand(name, name)).find(Boolean) ?? false;

type Balancer = {
  readonly name: string;
  readonly program: BalancerProgram;
  readonly configuration: string;
  readonly client: QuorateClientOptions;
};

/** Begins a fault of a member, and returns the function that ends it. */
type Fault = (member: MemberProcess) => Promise<() => void> | (() => void);

test('a program behind a load balancer loses no write, event or lock', { skip }, async (context) => {
  await using stack = new AsyncDisposableStack();
  const network = new Network(stack.use(new PreciseClock()));
  const { cluster, balancers } = await startCluster(stack, network);
  const startBalancers = (edit = (text: string) => text) =>
    Promise.all(
      balancers.map(async ({ name, program, configuration }) =>
        stack.use(await startBalancer(program, edit(configuration), join(cluster.directory, name))),
      ),
    );
  const running = await startBalancers();
  await using clients = new AsyncDisposableStack();
  const programs = await Promise.all(
    balancers.map(async ({ name, client }, index) => {
      try {
        return clients.use(await BalancedProgram.start(name, clients.use(cluster.connect(client))));
      } catch (cause) {
        throw new Error(`${name} does not serve:\n${running[index]?.output}`, { cause });
      }
    }),
  );
  const progress = () => Promise.all(programs.map((program) => program.progress()));
  await progress();

  for (const [name, begin] of Object.entries(faultsOf(cluster, network))) {
    await context.test(name, async () => {
      // Every member has its turn, so the fault meets each stream, wherever the balancer has put it.
      const leader = await cluster.leader();
      for (const member of [...cluster.members.filter((other) => other !== leader), leader]) {
        const end = await begin(member);
        try {
          if (!isShort && member === leader) await sleep(lockTtlSeconds * 1000);
          await progress();
        } finally {
          end();
        }
        await cluster.catchUp();
      }
    });
  }

  await context.test('the balancers restart, and end idle connections and streams', async () => {
    for (const balancer of running) await balancer[Symbol.asyncDispose]();
    await startBalancers((text) => text.replace(/\b(1h|60s)\b/g, '2s'));
    await progress();
    for (const program of programs) program.isIdle = true;
    await sleep(isShort ? 5_000 : lockTtlSeconds * 1000);
    for (const program of programs) program.isIdle = false;
    await progress();
  });

  await context.test('each write has one event, and the waiter gets the lock', async () => {
    await Promise.all(programs.map((program) => program.finish()));
  });
  await clients.disposeAsync();
  await context.test('a user logs in, and writes a large value', () => writeAsUser(cluster, balancers));
});

function faultsOf(cluster: TestCluster, network: Network): Record<string, Fault> {
  return {
    'members are killed': async (member) => {
      await member.kill();
      return () => member.start();
    },
    'members hang': (member) => {
      member.pause();
      return () => member.resume();
    },
    'members are cut off from their peers': (member) => {
      const paths = cluster.members.flatMap(({ name }) => [
        { from: name, to: member.name },
        { from: member.name, to: name },
      ]);
      return network.disturb(paths, { kind: 'hold' });
    },
    'members restart one after the other': async (member) => {
      assert.equal(await member.stop(), 0);
      return () => member.start();
    },
  };
}

async function writeAsUser(cluster: TestCluster, balancers: readonly Balancer[]): Promise<void> {
  await cluster.client.users.add('root', { password: 'secret' });
  await cluster.client.users.grantRole('root', 'root');
  await cluster.client.authentication.enable();
  const value = 'x'.repeat(1_200_000);
  for (const balancer of balancers) {
    await using client = cluster.connect({
      ...balancer.client,
      user: { name: 'root', password: 'secret' },
    });
    await client.put(balancer.name, value);
    assert.equal((await client.get(balancer.name))?.value.length, value.length);
  }
}

/** Members serve clients with and without TLS. Peers use none, because the network reads who is calling. */
async function startCluster(
  stack: AsyncDisposableStack,
  network: Network,
): Promise<{ cluster: TestCluster; balancers: Balancer[] }> {
  const tls = await MutualTls.create(join(stack.use(await TemporaryDirectory.create()).path, 'certificates'));
  await tls.certificates.issue(
    ['member', 'balancer'].map((name, index) => ({
      kind: 'member',
      name,
      peerUrl: `https://127.0.0.1:${index + 1}`,
    })),
  );
  const { cert, key } = tls.filesOf('member');
  const secureEndpoints = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const cluster = stack.use(
    await TestCluster.prepare({
      secure: false,
      electionTimeoutMs: 2_000,
      flags: [`--cert-file=${cert}`, `--key-file=${key}`],
      exposePeer: async (name, port) => stack.use(await LinkProxy.forPeers(network, name, port)).port,
    }),
  );
  for (const [index, member] of cluster.members.entries()) {
    const args = member.plan.args.map((flag) =>
      flag.startsWith('--listen-client-urls=') ? `${flag},https://${secureEndpoints[index]}` : flag,
    );
    cluster.replace(member, new MemberProcess({ ...member.plan, args }));
  }
  await cluster.startAll();
  for (const member of cluster.members)
    network.introduce((await cluster.status(member)).memberId, member.name);
  network.resetAll(); // The links so far belong to no known member.
  return { cluster, balancers: await planBalancers(cluster.endpoints, secureEndpoints, tls) };
}

async function planBalancers(
  endpoints: readonly string[],
  secureEndpoints: readonly string[],
  tls: MutualTls,
): Promise<Balancer[]> {
  const guide = new Guide('docs/operating/load-balancer.md');
  const [haproxy, nginx, caddy] = guide.blocks('httpchk', 'grpc_pass', 'reverse_proxy');
  const plan = async (name: string, program: BalancerProgram, text: string): Promise<Balancer> => {
    const [port = 0] = await freePorts(1);
    const isSecure = program === 'caddy';
    return {
      name,
      program,
      configuration: onLoopback(text, port, isSecure ? secureEndpoints : endpoints),
      client: { endpoints: `127.0.0.1:${port}`, ...(isSecure && { tls: { ca: tls.client.tls.ca } }) },
    };
  };
  return Promise.all([
    plan('haproxy-tcp', 'haproxy', haproxy),
    plan(
      'haproxy-http',
      'haproxy',
      haproxy.replace('mode tcp', 'mode http').replace('default-server', '$& proto h2'),
    ),
    plan('nginx', 'nginx', nginx),
    plan('caddy', 'caddy', caddy.replaceAll('/etc/caddy', tls.certificates.path)),
  ]);
}
