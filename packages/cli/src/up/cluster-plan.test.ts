import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import {
  type RequestedShape,
  memberConfiguration,
  memberEnvironment,
  portsOf,
  resolveShape,
  writeClusterFiles,
} from './cluster-plan.ts';

const nothing: RequestedShape = {
  members: undefined,
  basePort: undefined,
  engine: undefined,
  replication: undefined,
  tls: undefined,
};

async function temporary(context: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-plan-'));
  context.after(() => rm(directory, { recursive: true }));
  return join(directory, 'data');
}

test('members use the documented ports, or pairs of ports from the base port', () => {
  const shape = { members: 5, basePort: null, engine: 'sqlite', replication: 'pipelined', tls: false };
  const clients = portsOf(shape).map(({ client }) => client);
  assert.deepEqual(clients, [2_379, 22_379, 32_379, 42_379, 52_379]);
  assert.ok(portsOf(shape).every(({ client, peer }) => peer === client + 1));
  assert.deepEqual(
    portsOf({ ...shape, basePort: 100 }).map(({ client }) => client),
    [100, 102, 104, 106, 108],
  );
  assert.throws(() => portsOf({ ...shape, basePort: 65_530 }), { exitCode: 2, message: /is too high/ });
});

test('a cluster keeps its options when it starts again', async (context) => {
  const directory = await temporary(context);
  const asked = { members: 5, basePort: 7_000, engine: 'memory', replication: 'vanilla', tls: false };
  await writeClusterFiles(directory, await resolveShape(directory, asked));
  assert.deepEqual(await resolveShape(directory, nothing), asked);
  const changed = await resolveShape(directory, { ...nothing, engine: 'sqlite' });
  assert.equal(changed.engine, 'sqlite', 'the engine may change: the log restores it');
});

test('the number of members and their ports cannot change', async (context) => {
  const directory = await temporary(context);
  await writeClusterFiles(directory, await resolveShape(directory, nothing));
  await assert.rejects(resolveShape(directory, { ...nothing, members: 5 }), {
    exitCode: 1,
    message: `${directory} has a cluster of 3 members, not 5`,
  });
  await assert.rejects(
    resolveShape(directory, { ...nothing, basePort: 7_000 }),
    /start at 2379 and cannot change/,
  );
});

test('options are saved only when the files are written', async (context) => {
  const directory = await temporary(context);
  await resolveShape(directory, { ...nothing, members: 5 });
  assert.equal((await resolveShape(directory, nothing)).members, 3);
});

test('the root of a new volume counts as empty', async (context) => {
  const directory = await temporary(context);
  await mkdir(join(directory, 'lost+found'), { recursive: true });
  assert.equal((await resolveShape(directory, nothing)).members, 3);
});

test('Git ignores a directory that the command has created, and no other', async (context) => {
  const [created, existing] = [await temporary(context), await temporary(context)];
  await mkdir(existing);
  // A start that fails after this step must not make the directory look like the user's.
  await resolveShape(created, nothing);
  for (const directory of [created, existing])
    await writeClusterFiles(directory, await resolveShape(directory, nothing));
  assert.equal(await readFile(join(created, '.gitignore'), 'utf8'), '*\n');
  await assert.rejects(readFile(join(existing, '.gitignore')), { code: 'ENOENT' });
});

test('a directory with only its .gitignore counts as empty', async (context) => {
  const directory = await temporary(context);
  await mkdir(directory);
  await writeFile(join(directory, '.gitignore'), '*\n');
  assert.equal((await resolveShape(directory, nothing)).members, 3);
});

test('a directory with other files is refused', async (context) => {
  const directory = await temporary(context);
  await mkdir(directory);
  await writeFile(join(directory, 'thesis.tex'), '');
  await assert.rejects(resolveShape(directory, nothing), /is not empty, but has no cluster of "quorate up"/);
  await writeFile(join(directory, 'cluster.json'), 'what?');
  await assert.rejects(resolveShape(directory, nothing), /is damaged: it is not valid JSON/);
  await writeFile(join(directory, 'cluster.json'), '{"formatVersion":2}');
  await assert.rejects(resolveShape(directory, nothing), /has format version 2/);
  await assert.rejects(resolveShape(join(directory, 'thesis.tex'), nothing), /not a directory/);
});

test('unknown engines and modes are refused', async (context) => {
  const directory = await temporary(context);
  await assert.rejects(resolveShape(directory, { ...nothing, engine: 'rocks' }), {
    exitCode: 2,
    message: /--engine.*rocks/,
  });
  await assert.rejects(resolveShape(directory, { ...nothing, replication: 'paxos' }), {
    exitCode: 2,
    message: /--replication.*paxos/,
  });
});

test('each member gets a configuration file for "quorate serve"', async (context) => {
  const directory = await temporary(context);
  const plans = await writeClusterFiles(
    directory,
    await resolveShape(directory, { ...nothing, basePort: 7_000 }),
  );
  assert.deepEqual(
    plans.map(({ name, clientPort, peerPort }) => [name, clientPort, peerPort]),
    [
      ['m1', 7_000, 7_001],
      ['m2', 7_002, 7_003],
      ['m3', 7_004, 7_005],
    ],
  );
  assert.equal(new Set(plans.map(({ id }) => id)).size, 3);
  const second = JSON.parse(await readFile(join(directory, 'm2.json'), 'utf8'));
  assert.equal(second['data-dir'], join(directory, 'm2'));
  assert.deepEqual(second['listen-client-urls'], ['http://127.0.0.1:7002']);
});

test('with TLS, members get https URLs and the files for both sides, and it cannot change later', async (context) => {
  const directory = await temporary(context);
  const shape = await resolveShape(directory, { ...nothing, tls: true });
  const member = memberConfiguration(directory, shape, 'm2');
  assert.deepEqual(member['listen-client-urls'], ['https://127.0.0.1:22379']);
  assert.deepEqual(Object.values(member['initial-cluster'] as object), [
    'https://127.0.0.1:2380',
    'https://127.0.0.1:22380',
    'https://127.0.0.1:32380',
  ]);
  for (const side of ['', 'peer-']) {
    assert.equal(member[`${side}trusted-ca-file`], join(directory, 'certs/ca.crt'));
    assert.equal(member[`${side}cert-file`], join(directory, 'certs/m2.crt'));
    assert.equal(member[`${side}key-file`], join(directory, 'certs/m2.key'));
  }
  await writeClusterFiles(directory, await resolveShape(directory, nothing));
  await assert.rejects(
    resolveShape(directory, { ...nothing, tls: true }),
    /talk without TLS, and that cannot/,
  );
});

test('environment variables do not override the configuration files', () => {
  const environment = { PATH: '/bin', QUORATE_NAME: 'x', QUORATE_CERT_FILE: 'y', QUORATE_LOG_LEVEL: 'debug' };
  assert.deepEqual(memberEnvironment(environment), { PATH: '/bin', QUORATE_LOG_LEVEL: 'debug' });
});
