/** `quorate migrate` against a real etcd. The command runs in this process. */
import assert from 'node:assert/strict';
import { watch } from 'node:fs';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { QuorateClient } from '@quorate/client';
import { createLogger, startServer } from '@quorate/server';
import { parseConfiguration } from '@quorate/server/configuration';
import { type CommandOptions, runCommand } from '@quorate/cli/testing';
import { missingCommand } from '../system/harness/command.ts';
import { freePortRange, freePorts } from '../system/harness/free-ports.ts';
import { Guide } from '../system/harness/guide.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { EtcdProcess } from './harness/etcd-process.ts';

const timeoutMs = 300_000;
const ttlSeconds = 3_600;

type Report = {
  findings: { check: string; severity: string; text: string }[];
  snapshot: { revision: number } | null;
  members: { name: string; flags: string[] }[];
};

/** An etcd with two free ports behind its own, a client of it, and a directory in which the command runs. */
async function setUp(flags: (directory: string) => Promise<readonly string[]> = async () => []) {
  await using parts = new AsyncDisposableStack();
  const directory = parts.use(await TemporaryDirectory.create()).path;
  const base = await freePortRange(4);
  const etcdFlags = await flags(directory);
  const { endpoint } = parts.use(
    await EtcdProcess.start({ endpoint: `127.0.0.1:${base}`, peerPort: base + 1, tlsFlags: etcdFlags }),
  );
  const client = parts.use(new QuorateClient({ endpoints: endpoint, timeoutMs }));
  const owned = parts.move();
  const run = (args: readonly string[], options: CommandOptions = {}) =>
    runCommand(['migrate', '--from', endpoint, '--timeout=5m', ...args], { directory, ...options });
  const report = async (code: number, ...args: readonly string[]): Promise<Report> => {
    const result = await run(['--json', ...args]);
    assert.equal(result.code, code, result.stdout + result.stderr);
    return JSON.parse(result.stdout) as Report;
  };
  const serve = async ({ members }: Report): Promise<void> => {
    const { configuration } = parseConfiguration({
      flags: members[0]?.flags ?? [],
      environment: {},
      readFile: () => Buffer.alloc(0),
    });
    const logger = createLogger({ ...configuration, logLevel: 'error' }, { isTTY: false, write: () => true });
    const dataDir = join(directory, configuration.dataDir);
    const server = await startServer({ ...configuration, dataDir }, { logger, version: 'test' });
    owned.defer(() => server.close());
  };
  const target = `127.0.0.1:${base + 2}`;
  return Object.assign(owned, { directory, endpoint, etcdFlags, client, target, run, report, serve });
}

/** Writes the files of a member and of the client `ada`, and returns the flags that demand a certificate. */
function tlsFlagsOf(authority: CertificateAuthority): (directory: string) => Promise<readonly string[]> {
  return async (directory) => {
    const member = authority.issueMember({ name: 'default', peerUrl: 'https://127.0.0.1:2380' });
    const { certificate, key } = authority.issueClient('ada');
    const files = {
      ca: authority.certificate,
      crt: member.certificate,
      key: member.key,
      ada: certificate,
      'ada-key': key,
    };
    for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
    return [
      `--trusted-ca-file=${directory}/ca`,
      `--cert-file=${directory}/crt`,
      `--key-file=${directory}/key`,
      '--client-cert-auth',
    ];
  };
}

/** The findings that are not `ok`, a line each. */
function problems({ findings }: Report): string {
  const found = findings.filter(({ severity }) => severity !== 'ok');
  return found.map(({ check, severity, text }) => `${check} ${severity}: ${text}`).join('\n');
}

describe('quorate migrate', { skip: missingCommand('etcd', 'etcd-server') }, () => {
  test('moves everything, and adds nothing to the log of the source', async () => {
    await using world = await setUp();
    const { client, endpoint } = world;
    const lease = await client.createLease({ ttlSeconds });
    await client.putMany(Array.from({ length: 100 }, (_, index) => [`key/${index}`, `${index}`] as const));
    await client.put(Uint8Array.of(0, 255), '', { lease: lease.id });
    await client.compact((await client.put('key/1', 'again')).revision, { physical: true });
    await client.deleteRange({ prefix: 'key/2' });
    await client.put('key/2', 'back');
    const before = await client.status(endpoint);

    assert.equal((await world.report(0, '--dry-run')).snapshot, null);
    assert.deepEqual(await readdir(world.directory), []);
    const moved = await world.report(0, '--port-offset=2');
    assert.equal(problems(moved), '');
    assert.ok(moved.findings.some(({ check }) => check === 'HashKV'));
    const after = await client.status(endpoint);
    assert.deepEqual([after.commitIndex, after.revision], [before.commitIndex, before.revision]);

    await world.serve(moved);
    assert.equal(problems(await world.report(0, '--compare', world.target)), '');
    assert.equal((await client.status(endpoint)).revision, before.revision);

    // Both go on: a lease that ends is no loss, but a write is.
    await using target = new QuorateClient({ endpoints: world.target, timeoutMs });
    await target.put('new', '1');
    await client.revokeLease(lease.id);
    const compare = ['--compare', world.target, `--revision=${moved.snapshot?.revision}`];
    assert.equal(problems(await world.report(0, ...compare)), '');
    await client.put('late', '1');
    assert.match(problems(await world.report(1, ...compare)), /^later writes failure: .*first key: late$/);
  });

  test('a key that is deleted while its lease goes on is a later write', async () => {
    await using world = await setUp();
    const { client } = world;
    await client.put('lock', '', { lease: (await client.createLease({ ttlSeconds })).id });
    await world.serve(await world.report(0, '--port-offset=2'));
    await client.delete('lock');
    const compared = await world.report(1, '--compare', world.target);
    assert.match(problems(compared), /^later writes failure: .*first key: lock$/);
  });

  test('says so if the source changes after the snapshot, or has another hash', async (t) => {
    await using world = await setUp();
    const { client, endpoint } = world;
    await client.put('a', '1');
    const { hash } = await client.hashKv(endpoint, 0);
    // The command asks for the hash after it has the snapshot, which is the moment for a write.
    const asked = t.mock.method(QuorateClient.prototype, 'hashKv', async () => {
      return { hash, compactedRevision: 0, ...(await client.put('late', '1')) };
    });
    assert.match(problems(await world.report(0)), /^later writes warning: .* after revision 2.*late$/);
    const { code, stderr } = await world.run(['--output-dir=second']);
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`HashKV at revision 3 is \\d+ in the snapshot, but ${hash} at`));
    assert.deepEqual(await readdir(world.directory), ['quorate-migration']);
    assert.equal(asked.mock.callCount(), 2);
  });

  test('keeps logins and TLS, and says what is missing for them', async () => {
    const authority = CertificateAuthority.create();
    await using world = await setUp(tlsFlagsOf(authority));
    const { certificate: cert, key } = authority.issueClient('root');
    const tls = { ca: authority.certificate, cert, key };
    await using root = new QuorateClient({ endpoints: world.endpoint, timeoutMs, tls });
    await root.users.add('root', { password: 'secret' });
    await root.users.grantRole('root', 'root');
    await root.users.add('ada');
    await root.roles.add('team');
    await root.roles.grantPermission('team', 'read', { prefix: 'ada/' });
    await root.users.grantRole('ada', 'team');
    await root.put('a', '1');
    await root.authentication.enable();

    const asAda = ['--cacert=ca', '--cert=ada', '--key=ada-key'];
    assert.match((await world.run(asAda)).stderr, /cannot read the source: .*role root/);
    const asRoot = [...asAda, '--user=root:secret'];
    assert.match(problems(await world.report(1, ...asRoot)), /^flags failure: .*cert-file/);
    const lax = await world.report(0, ...asRoot, '--dry-run', '--', '--auto-tls');
    assert.match(problems(lax), /TLS warning: the new members ask clients for no certificate/);
    const moved = await world.report(
      0,
      ...asRoot,
      '--port-offset=2',
      '--',
      ...world.etcdFlags,
      '--allow-plaintext',
    );
    assert.equal(problems(moved), '');
    await world.serve(moved);
    assert.equal(problems(await world.report(0, ...asRoot, '--compare', world.target)), '');
    const refused = await world.run([...asRoot, '--compare', world.target, '--compare-user=root:wrong']);
    assert.match(refused.stderr, /cannot read the target: .*password/);
  });

  for (const [source, target] of [
    ['no TLS', '--cluster-secret-file cluster.secret'],
    ['TLS and logins', '--cluster-secret-file cluster.secret'],
    ['no TLS', '--auto-tls --peer-auto-tls'],
    ['TLS and logins', '--auto-tls --peer-auto-tls'],
  ]) {
    test(`the printed commands work from ${source} to ${target}`, async () => {
      const isSecure = source !== 'no TLS';
      await using world = await setUp(isSecure ? tlsFlagsOf(CertificateAuthority.create()) : undefined);
      const shell = new Guide('docs/getting-started/from-etcd.md', world.directory);
      const tls = '--cacert ca --cert ada --key ada-key';
      const access = `--timeout 5m ${isSecure ? `${tls} --user root --password-file password` : ''}`;
      await shell.succeeds('quorate secret create cluster.secret; echo secret > password');
      if (isSecure) {
        const etcdctl = `etcdctl --endpoints https://${world.endpoint} --command-timeout 5m ${tls}`;
        await shell.succeeds(
          `${etcdctl} user add root:secret; ${etcdctl} user grant-role root root; ${etcdctl} auth enable`,
        );
      }
      const urls = `--client-urls n1=https://${world.target} --initial-cluster n1=https://127.0.0.1:${(await freePorts(1))[0]}`;
      const moved = await shell.succeeds(
        `quorate migrate --from ${world.endpoint} ${access} ${urls} -- ${target}`,
      );
      const [serve = '', compare = ''] = moved.match(/(?<=^ {2}npx )quorate .*/gm) ?? [];
      await using member = shell.start(serve);
      await member.prints(/ready to serve client requests/);
      assert.match(await shell.succeeds(compare), isSecure ? /equal: 1 user/ : /equal: 0 users/);
      if (!compare.includes('--cluster-secret-file')) return;

      // Each error names the options that lead on.
      const bare = compare.replace(/ --cluster-secret-file=\S+/, '');
      await shell.succeeds('quorate certs create --client root --cluster-secret-file cluster.secret');
      assert.match((await shell.run(bare)).stderr, /with --compare-cacert, or give --cluster-secret-file/);
      const trusting = `${bare} --compare-cacert certs/ca.crt`;
      assert.match((await shell.run(trusting)).stderr, /with --compare-cert and --compare-key/);
      await shell.succeeds(`${trusting} --compare-cert certs/root.crt --compare-key certs/root.key`);
    });
  }

  test('an error of the source names only options for the source', async () => {
    await using world = await setUp(tlsFlagsOf(CertificateAuthority.create()));
    const { stderr } = await world.run(['--from', `https://${world.endpoint}`]);
    assert.match(stderr, /cannot read the source[^]*with --cacert\./);
    assert.doesNotMatch(stderr, /--cluster-secret-file/);
    assert.match((await world.run(['--cluster-secret-file=secret'])).stderr, /needs --compare/);
  });

  test('names allow-plaintext before it copies anything, if the new members would be open to a network', async () => {
    await using world = await setUp();
    const exposed = ['--initial-cluster=n1=http://10.0.0.1:2380', '--client-urls=n1=http://10.0.0.1:2379'];
    assert.match(problems(await world.report(1, ...exposed)), /^flags failure: .* or set --allow-plaintext /);
    assert.deepEqual(await readdir(world.directory), []);
    const { members } = await world.report(0, ...exposed, '--', '--allow-plaintext');
    assert.ok(members[0]?.flags.includes('--allow-plaintext'));
  });

  test('names allow-anonymous before it copies anything, if protected mode would refuse the clients', async () => {
    await using world = await setUp();
    const remote = ['--initial-cluster=n1=http://127.0.0.1:2380', '--client-urls=n1=https://10.0.0.1:2379'];
    const refused = await world.report(1, ...remote, '--', '--auto-tls');
    assert.match(problems(refused), /^logins failure: .* only from a loopback address/);
    assert.match(JSON.stringify(refused.findings), /add --allow-anonymous after --/);
    assert.deepEqual(await readdir(world.directory), []);
    await world.report(0, ...remote, '--dry-run', '--', '--auto-tls', '--allow-anonymous');

    await world.client.users.add('root', { password: 'secret' });
    await world.client.users.grantRole('root', 'root');
    await world.report(1, ...remote, '--user=root:secret', '--', '--auto-tls');
    await world.client.authentication.enable();
    await world.report(0, ...remote, '--user=root:secret', '--', '--auto-tls');
  });

  test('the comparison names each kind of difference, and needs two clusters that answer', async () => {
    await using one = await setUp();
    await using other = await setUp();
    for (const [index, { client }] of [one, other].entries()) {
      await client.createLease({ id: 1n, ttlSeconds: ttlSeconds + index });
      await client.put('gone', `${index}`);
      await client.delete('gone');
      await client.put('lease', '', { lease: BigInt(index) });
      await client.put(`only/${index}`, '');
      await client.users.add(`user${index}`);
      await client.roles.add('team');
      await client.roles.grantPermission('team', index === 0 ? 'read' : 'write', { key: 'a' });
    }
    assert.deepEqual(problems(await one.report(1, '--compare', other.endpoint)).split('\n'), [
      'keys failure: 3 differences: lease has another lease; only/0 is only in the source; only/1 is only in the target',
      'history failure: the change of gone in revision 2 differs',
      'leases failure: 1 difference: 1 differs',
      'users failure: 2 differences: user0 is only in the source; user1 is only in the target',
      'roles failure: 1 difference: team differs',
    ]);
    const silent = `127.0.0.1:${(await freePorts(1))[0]}`;
    for (const [code, message, ...args] of [
      [1, /the same cluster/, '--compare', one.endpoint],
      [1, /different clusters/, '--compare', `${other.endpoint},${one.endpoint}`],
      [1, /cannot read the target: revision 99/, '--compare', other.endpoint, '--revision=99'],
      [4, /cannot read the target/, '--compare', silent],
      [4, /cannot read the source/, '--compare', other.endpoint, '--from', silent],
    ] as const) {
      const result = await one.run(args);
      assert.deepEqual([result.code, result.stdout], [code, '']);
      assert.match(result.stderr, message);
    }
  });

  test('creates nothing after a failed check or an interruption, and overwrites nothing', async () => {
    await using world = await setUp();
    const { client, directory } = world;
    await client.put('large', 'x'.repeat(2_000));
    await client.addMember([`http://127.0.0.1:${(await freePorts(1))[0]}`], { learner: true });
    const tight = problems(
      await world.report(1, '--', '--max-request-bytes=1KiB', '--quota-backend-bytes=1KiB'),
    );
    assert.match(tight, /members warning: .* is left out[^]*size failure[^]*values warning: .*large/);
    assert.match(problems(await world.report(1, '--', '--wal-dir=wal')), /flags failure: --wal-dir/);
    const { stdout } = await world.run(['--port-offset=65535']);
    assert.equal(stdout.match(/Add or correct the flags/g)?.length, 1, stdout);
    const list = (count: number, port: number): string =>
      Array.from({ length: count }, (_, index) => `n${index}=http://127.0.0.1:${port + index}`).join();
    const members = (count: number) => [
      '--initial-cluster',
      list(count, 100),
      '--client-urls',
      list(count, 200),
    ];
    assert.match(problems(await world.report(1, ...members(10))), /at most 9/);

    // The snapshot is being written as soon as the partial directory exists.
    const controller = new AbortController();
    const watcher = watch(directory, () => controller.abort());
    const interrupted = await world.run([], { signal: controller.signal }).finally(() => watcher.close());
    assert.match(interrupted.stderr, /interrupted/);
    assert.deepEqual(await readdir(directory), []);

    await mkdir(join(directory, 'taken'));
    assert.match((await world.run(['--output-dir=taken'])).stderr, /taken exists already/);
    await world.report(0, ...members(2), '--output-dir=two');
    assert.deepEqual((await readdir(join(directory, 'two'))).sort(), [
      '.gitignore',
      'etcd.snapshot',
      'n0.quorate',
      'n1.quorate',
    ]);
  });
});
