import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { validFor } from '@quorate/certificates';
import { patience } from '../compatibility/harness/etcdctl.ts';
import { MutualTls } from './harness/cluster-security.ts';
import { type CommandResult, missingCommand, runCommand } from './harness/command.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { TestCluster } from './harness/test-cluster.ts';

describe('three members with TLS', () => {
  let cluster: TestCluster;
  let security: MutualTls;

  before(async () => {
    cluster = await TestCluster.start({ secure: true });
    assert(cluster.security instanceof MutualTls);
    security = cluster.security;
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  /** Puts a key over a new connection. */
  async function put(member: MemberProcess): Promise<void> {
    await cluster.onlyThrough(member, (client) => client.put('a', 'b'));
  }

  test('refuse a client at a peer port', async () => {
    const member = cluster.member(0);
    const socket = connect({
      ...(await security.secureContext()),
      host: '127.0.0.1',
      port: member.plan.peerPort,
    });
    socket.resume();
    await once(socket, 'close');
    assert.match(member.output(), /its certificate is for CN=root, and for no member at/);
  });

  test('take new certificates while they serve', async () => {
    const { members } = cluster;
    await security.certificates.renew(
      members.map(({ name }) => name),
      validFor(1_000),
    );
    while (!(await Promise.all(members.map(isRenewed))).every(Boolean)) {
      for (const member of members) await put(member);
      await sleep(200); // This only saves work.
    }
    for (const member of members) assert.doesNotMatch(member.output(), /lost the connection/);
  });

  test('go on serving a client with a certificate when authentication is turned on', async () => {
    await cluster.client.authentication.disable();
    await using client = cluster.connect();
    await using watch = client.watch('during', { startRevision: (await client.put('a', 'b')).revision });
    const events = watch[Symbol.asyncIterator]();
    const write = async (): Promise<void> => {
      const [{ revision }, { value }] = await Promise.all([client.put('during', ''), events.next()]);
      assert.equal(value?.revision, revision);
    };
    await write();
    // The streams of the watch and of the puts are open now, and have no user.
    const enabled = new AbortController();
    const enabling = cluster.client.authentication.enable().finally(() => enabled.abort());
    while (!enabled.signal.aborted) await write();
    await enabling;
    await write();
  });

  test('know the users of etcdctl by their certificates', {
    skip: missingCommand('etcdctl', 'etcd-client'),
  }, async () => {
    await security.certificates.issue([{ kind: 'client', name: 'alice' }]);
    const endpoints = cluster.members.map(({ clientUrl }) => clientUrl).join(',');
    const etcdctl = async (user: string, ...args: readonly string[]): Promise<CommandResult> => {
      const { ca, cert, key } = security.filesOf(user);
      const options = [`--endpoints=${endpoints}`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];
      const environment = { ETCDCTL_API: '3' };
      return runCommand('etcdctl', [...args, ...options, ...patience], { environment });
    };
    const setUp = [
      ['user', 'add', 'alice:secret'],
      ['role', 'add', 'reader'],
      ['role', 'grant-permission', 'reader', 'read', 'a'],
      ['user', 'grant-role', 'alice', 'reader'],
      ['put', 'a', '1'],
    ];
    for (const args of setUp) {
      const { code, stderr } = await etcdctl('root', ...args);
      assert.equal(code, 0, `${args.join(' ')}: ${stderr}`);
    }
    assert.equal((await etcdctl('alice', 'get', 'a')).stdout, 'a\n1\n');
    assert.match((await etcdctl('alice', 'put', 'a', '2')).stderr, /permission denied/);
  });

  /** Whether the member shows the new certificate to clients. */
  async function isRenewed({ plan }: MemberProcess): Promise<boolean> {
    const socket = connect({
      ...(await security.secureContext()),
      host: '127.0.0.1',
      port: plan.clientPort,
    });
    await once(socket, 'secureConnect');
    const expiry = socket.getPeerX509Certificate()?.validToDate ?? new Date(0);
    socket.destroy();
    return expiry > validFor(900).until;
  }
});
