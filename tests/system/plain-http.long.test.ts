/** curl through the documented load balancers, with and without the TLS of a cluster secret, while leaders die. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { onLoopback } from '../../benchmarks/src/ill-leader/behind-haproxy.ts';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { type BalancerProgram, startBalancer } from './harness/balancer.ts';
import { missingCommand, runCommand, succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { MemberProcess } from './harness/member-process.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { TestCluster } from './harness/test-cluster.ts';

const skip = ['curl', 'haproxy', 'nginx'].map((name) => missingCommand(name, name)).find(Boolean) ?? false;

/** The URL of the keys at a balancer, and the flags that curl needs for it. */
type Route = { readonly url: string; readonly flags: readonly string[] };

test('plain HTTP behind load balancers', { skip }, async (context) => {
  await using stack = new AsyncDisposableStack();
  const { cluster, routes } = await start(stack);

  await context.test('keys and large values arrive unchanged', async () => {
    for (const [index, route] of routes.entries()) {
      const value = String(index).repeat(1_200_000);
      for (const path of ['/a//b', '%2Fa%2F..%2F..%2Fb', '50%25%20off%3F']) {
        await put(route, path, value);
        assert((await cluster.client.get(decodeURIComponent(path)))?.text() === value, route.url + path);
        assert((await curl(route, path)) === value, route.url + path);
      }
    }
  });

  await context.test('TLS demands a certificate', async () => {
    for (const { url, flags } of routes.filter((route) => route.url.startsWith('https:'))) {
      const { code, stdout } = await runCommand('curl', [
        ...flags.slice(0, flags.indexOf('--cert')),
        `${url}a`,
      ]);
      assert.notEqual(code, 0);
      assert.equal(stdout, '');
    }
  });

  await context.test('events resume without a gap or a duplicate when the leader is killed', async () => {
    const { revision: after } = await cluster.client.put('start', '');
    await using reading = new AsyncDisposableStack();
    const readers = routes.map((route) => reading.use(new EventReader(route, after)));
    const writeAndRead = async (): Promise<void> => {
      const last = Math.max(...(await Promise.all(routes.map((route) => put(route, 'events/a', 'x')))));
      const expected = Array.from({ length: last - after }, (_, at) => after + 1 + at);
      for (const reader of readers) assert.deepEqual(await reader.revisionsUpTo(last), expected);
    };
    await writeAndRead();
    // Every member has its turn, so each stream breaks, wherever the balancer has put it.
    const leader = await cluster.leader();
    for (const member of [leader, ...cluster.members.filter((other) => other !== leader)]) {
      await Promise.all([writeAndRead(), member.kill()]);
      await writeAndRead();
      member.start();
      await cluster.catchUp();
    }
    for (const reader of readers) assert(reader.resumptions > 0);
  });
});

/** Retries, because a balancer takes a moment to learn which members serve. */
async function curl({ url, flags }: Route, path: string, args: string[] = [], stdin = ''): Promise<string> {
  const request = () => succeed('curl', ['-fsS', ...flags, ...args, url + path], { stdin });
  return (await eventually(`${url}${path} answers`, request)).stdout;
}

/** Resolves to the revision. */
async function put(route: Route, path: string, value: string): Promise<number> {
  const etag = await curl(route, path, ['-X', 'PUT', '--data-binary', '@-', '-w', '%header{etag}'], value);
  return Number(JSON.parse(etag));
}

/** Follows a prefix as `EventSource` does: with the same URL again, and the id of the last complete event. */
class EventReader implements AsyncDisposable {
  resumptions = 0;
  readonly #args: readonly string[];
  #curl: RunningCommand;
  #earlier: readonly string[] = [];

  constructor({ url, flags }: Route, after: number) {
    this.#args = ['-fsN', '-w', 'ended', ...flags, `${url}events/?prefix&watch&after=${after}`];
    this.#curl = new RunningCommand('curl', this.#args);
  }

  async revisionsUpTo(last: number): Promise<number[]> {
    return eventually(`curl ${this.#args.join(' ')} reaches revision ${last}`, () => {
      const events = [...this.#earlier, ...this.#curl.output.split('\n\n').slice(0, -1)];
      if (this.#curl.output.endsWith('ended')) {
        const id = events.flatMap((event) => /^id: (\d+)/m.exec(event)?.[1] ?? []).at(-1) ?? '';
        this.#earlier = events;
        this.#curl = new RunningCommand('curl', [...this.#args, '-H', `Last-Event-ID: ${id}`]);
        this.resumptions += 1;
      }
      const revisions = events
        .flatMap((event) => /"put".*"revision":(\d+)/.exec(event)?.[1] ?? [])
        .map(Number);
      assert(revisions.some((revision) => revision >= last));
      return revisions.filter((revision) => revision <= last);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#curl[Symbol.asyncDispose]();
  }
}

async function start(stack: AsyncDisposableStack): Promise<{ cluster: TestCluster; routes: Route[] }> {
  const { path } = stack.use(await TemporaryDirectory.create());
  const guide = new Guide('docs/operating/load-balancer.md', path);
  const [haproxy, nginx] = guide.blocks('httpchk', 'proxy_pass');
  const secret = `--cluster-secret-file=${join(path, 'secret')}`;
  await guide.succeeds(`quorate secret create secret; quorate certs create --client app '${secret}'`);
  const [securePorts, healthPorts] = [await freePorts(3), await freePorts(3)];
  const flagsOf = (index: number) => [secret, `--listen-metrics-urls=http://127.0.0.1:${healthPorts[index]}`];
  const cluster = stack.use(await TestCluster.prepare({ secure: false, electionTimeoutMs: 2_000, flagsOf }));
  for (const [index, member] of cluster.members.entries()) {
    const args = member.plan.args.map((flag) =>
      flag
        .replace(/^--listen-client-urls=.*/, `$&,https://127.0.0.1:${securePorts[index]}`)
        .replace(/(peer-urls|initial-cluster)=.*/, (urls) => urls.replaceAll('http:', 'https:')),
    );
    cluster.replace(member, new MemberProcess({ ...member.plan, args }));
  }
  await cluster.startAll();

  const balance = async (program: BalancerProgram, text: string, members = cluster.endpoints) => {
    const [port = 0] = await freePorts(1);
    stack.use(await startBalancer(program, onLoopback(text, port, members), join(path, String(port))));
    return `127.0.0.1:${port}/kv/`;
  };
  const checked = securePorts.map((port, index) => `127.0.0.1:${port} port ${healthPorts[index]}`);
  const secure = `https://${await balance('haproxy', haproxy, checked)}`;
  const file = (name: string) => join(path, 'certs', name);
  const tls = ['--cacert', file('ca.crt'), '--cert', file('app.crt'), '--key', file('app.key')];
  const byCall = haproxy.replace('mode tcp', 'mode http').replace('default-server', '$& proto h2');
  const routes = [
    { url: secure, flags: ['--http1.1', ...tls] },
    { url: secure, flags: ['--http2', ...tls] },
    { url: `http://${await balance('haproxy', byCall)}`, flags: [] },
    { url: `http://${await balance('nginx', nginx.replace(':8080', ':2379'))}`, flags: [] },
  ];
  return { cluster, routes };
}
