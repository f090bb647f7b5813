import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { closeServer, freePorts, portOf } from './harness/free-ports.ts';
import { MemberProcess } from './harness/member-process.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** Starts a member that must refuse to start, and returns its last line of output. */
async function refusal(member: MemberProcess, changes: readonly string[] = []): Promise<string> {
  const failing = new MemberProcess({
    ...member.plan,
    logFile: `${member.plan.logFile}.refused-${process.hrtime.bigint()}`,
    args: withFlags(member.plan.args, changes),
  });
  failing.start();
  try {
    const code = await failing.ended();
    const lines = failing.output().trim().split('\n');
    assert(code !== null && code !== 0, `it ended with ${code}: ${lines.join('\n')}`);
    assert(!lines.some((line) => /^ {4}at /.test(line)), `a stack trace: ${lines.join('\n')}`);
    const errors = lines.filter((line) => !/"level":(10|20|30|"(trace|debug|info)")/.test(line));
    assert.equal(errors.length, 1, `one clear line, not: ${errors.join('\n')}`);
    return errors[0] ?? '';
  } finally {
    await failing.kill();
  }
}

/** Replaces flags by others with the same name. */
function withFlags(flags: readonly string[], changes: readonly string[]): readonly string[] {
  const nameOf = (flag: string): string => flag.replace(/=.*/, '');
  const changed = new Set(changes.map(nameOf));
  return [...flags.filter((flag) => !changed.has(nameOf(flag))), ...changes];
}

/** Flags for a process that listens where no member does. */
async function otherPorts({ security: { scheme } }: TestCluster): Promise<readonly string[]> {
  const [clientPort, peerPort] = await freePorts(2);
  return [
    `--listen-client-urls=${scheme}://127.0.0.1:${clientPort}`,
    `--listen-peer-urls=${scheme}://127.0.0.1:${peerPort}`,
  ];
}

test('the error for an unknown flag suggests a similar one', async () => {
  const { code, stderr } = await quorate(['serve', '--nmae=m1']);
  assert.notEqual(code, 0);
  assert.match(stderr, /--nmae/);
  assert.match(stderr, /--name/);
  assert.equal(stderr.trim().split('\n').length, 1, stderr);
});

test('members with the same configuration cannot bootstrap a new cluster each', async () => {
  const { code, stderr } = await quorate([
    'serve',
    '--initial-cluster-state=auto',
    '--force-new-cluster=true',
  ]);
  assert.equal(code, 2, stderr);
  assert.match(stderr, /force-new-cluster cannot be combined with initial-cluster-state auto/);
  assert.match(stderr, /quorate recover --force-new-cluster/);
});

test('the error for a port in use names the port', async () => {
  await using cluster = await TestCluster.prepare({ members: 1 });
  const member = cluster.member(0);
  for (const port of [member.plan.clientPort, member.plan.peerPort]) {
    const holder = createServer().listen(port, '127.0.0.1');
    await once(holder, 'listening');
    try {
      const line = await refusal(member);
      assert.match(line, new RegExp(String(portOf(holder))));
      assert.match(line, /in use/);
    } finally {
      await closeServer(holder);
    }
  }
  member.start();
  await cluster.client.put('key', 'value');
});

describe('a data directory that does not fit', () => {
  let cluster: TestCluster;
  let member: MemberProcess;

  before(async () => {
    cluster = await TestCluster.start({ members: 1 });
    member = cluster.member(0);
    await cluster.client.put('first', 'a value that is easy to find');
    for (let number = 0; number < 50; number += 1) {
      await cluster.client.put(`key/${number}`, 'x'.repeat(500));
    }
    assert.equal(await member.stop(), 0);
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  test('is that of another member', async () => {
    const { peerUrl } = member;
    const line = await refusal(member, ['--name=other', `--initial-cluster=other=${peerUrl}`]);
    assert.match(line, /belongs to/);
  });

  test('is that of another cluster', async () => {
    assert.match(await refusal(member, ['--initial-cluster-token=other']), /belongs to/);
  });

  test('starts its member although initial-cluster names only others', async () => {
    const args = withFlags(member.plan.args, [
      `--initial-cluster=other=${cluster.security.scheme}://127.0.0.1:${(await freePorts(1))[0]}`,
    ]);
    const stale = new MemberProcess({ ...member.plan, args });
    stale.start();
    try {
      assert.equal((await cluster.client.get('first'))?.text(), 'a value that is easy to find');
      assert.match(stale.output(), /initial-cluster is ignored: it has no member/);
    } finally {
      await stale.stop();
    }
  });

  test('has a newer format', async () => {
    const file = join(member.plan.dataDirectory, 'identity.json');
    const identity = await readFile(file, 'utf8');
    await writeFile(file, identity.replace(/"formatVersion": \d+/, '"formatVersion": 999'));
    const line = await refusal(member);
    assert.match(line, /format version 999/);
    await writeFile(file, identity);
  });

  test('has a damaged log: file and offset are named, and nothing is changed', async () => {
    const segment = await segmentOf(member);
    const intact = await readFile(segment);
    const damaged = Buffer.from(intact);
    damaged.write('A', intact.indexOf('a value that is easy to find'));
    await writeFile(segment, damaged);
    const line = await refusal(member);
    assert.match(line, /damaged/);
    assert(line.includes(segment), line);
    assert.match(line, /offset \d+/);
    assert.deepEqual(await readFile(segment), damaged);
    await writeFile(segment, intact);
  });

  test('is in use: the running member keeps its data', async () => {
    member.start();
    assert.equal((await cluster.client.get('first'))?.text(), 'a value that is easy to find');
    const line = await refusal(member, await otherPorts(cluster));
    assert.match(line, /the data directory .* is in use/);
    assert.equal((await cluster.client.get('key/49'))?.text(), 'x'.repeat(500));
  });
});

const notLinux = existsSync('/sys/kernel') ? false : 'needs a place that nobody may write, such as /sys';

test('an unwritable data directory is refused', { skip: notLinux }, async () => {
  await using cluster = await TestCluster.prepare({ members: 1 });
  const line = await refusal(cluster.member(0), ['--data-dir=/sys/quorate']);
  assert.match(line, /not permitted/);
  assert.match(line, /\/sys\/quorate/);
});

/** The path of the log's only segment file. */
async function segmentOf(member: MemberProcess): Promise<string> {
  const directory = join(member.plan.dataDirectory, 'log');
  const names = await readdir(directory);
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(directory, name))).size));
  const name = names[sizes.indexOf(Math.max(...sizes))];
  assert(name !== undefined);
  return join(directory, name);
}

test('other members continue while the log of one is damaged', async () => {
  await using cluster = await TestCluster.start();
  await cluster.client.put('key', 'a value that is easy to find');
  for (let number = 0; number < 50; number += 1) {
    await cluster.client.put(`key/${number}`, 'x'.repeat(500));
  }
  const member = cluster.member(0);
  await member.kill();
  const segment = await segmentOf(member);
  const content = await readFile(segment);
  content.write('A', content.indexOf('a value that is easy to find'));
  await writeFile(segment, content);
  assert.match(await refusal(member), /damaged/);
  await cluster.client.put('key', 'after');
  assert.equal((await cluster.client.get('key'))?.text(), 'after');
});

test('two members with one name, one URL or one identity are refused', async () => {
  for (const initialCluster of [
    'm1=http://127.0.0.1:1001,m1=http://127.0.0.1:1002',
    'm1=http://127.0.0.1:1001,m2=http://127.0.0.1:1001',
  ]) {
    const { code, stderr } = await quorate(['serve', '--name=m1', `--initial-cluster=${initialCluster}`]);
    assert.notEqual(code, 0);
    assert.match(stderr, /initial-cluster/);
    assert.equal(stderr.trim().split('\n').length, 1, stderr);
  }
});

test('a second process with the identity of a member is refused', async () => {
  await using cluster = await TestCluster.start();
  const { client } = cluster;
  await client.put('key', 'before');
  const original = cluster.member(0);
  const directory = join(cluster.directory, 'impostor');
  await mkdir(directory);
  const impostor = new MemberProcess({
    ...original.plan,
    logFile: join(directory, 'log'),
    args: withFlags(original.plan.args, [`--data-dir=${directory}/data`, ...(await otherPorts(cluster))]),
  });
  impostor.start();
  try {
    const leader = await cluster.leader();
    const { term } = await cluster.status(leader);
    for (let number = 0; number < 20; number += 1) {
      await client.put('key', String(number));
    }
    assert.equal((await client.get('key'))?.text(), '19');
    assert((await cluster.status(await cluster.leader())).term >= term);
  } finally {
    await impostor.kill();
  }
  const content = await cluster.agreedContent();
  assert.match(content[0] ?? '', /^key=19 .* v21$/);
});

test('a wrong member address is logged, and the other members work', async () => {
  await using cluster = await TestCluster.prepare();
  const [first, second] = [cluster.member(0), cluster.member(1)];
  const third = `m3=${cluster.member(2).peerUrl}`;
  const unknown = `m3=${cluster.security.scheme}://no-such-host.invalid:2380`;
  const members = [first, second].map(
    (member) =>
      new MemberProcess({
        ...member.plan,
        args: member.plan.args.map((arg) => arg.replace(third, unknown)),
      }),
  );
  try {
    for (const member of members) {
      member.start();
    }
    await cluster.client.put('key', 'value');
    await eventually('the address is named in the log', () => {
      assert.match(members.map((member) => member.output()).join('\n'), /no-such-host\.invalid/);
    });
  } finally {
    await Promise.all(members.map((member) => member.kill()));
  }
});
