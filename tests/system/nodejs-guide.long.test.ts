/** Runs the programs and the recipes of the guides to embedded members from their text. */
import assert from 'node:assert/strict';
import { rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as quorate from 'quorate';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { withLongTimeout } from './harness/shared-counter.ts';
import { runSnippet } from './harness/snippet.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

type Member = quorate.EmbeddedMember;

const root = join(import.meta.dirname, '../..');
const patient = { timeoutMs: 120_000 };
const names = ['a', 'b', 'c'] as const;

/** Enters an empty project. After the test, closes the members that were opened in this process. */
async function setUp(context: TestContext, page: string) {
  const directory = await TemporaryDirectory.create();
  process.chdir(directory.path);
  await symlink(join(root, 'node_modules'), 'node_modules');
  const written = [7000, 7001, 7002, 7003, 7011, 7012, 7013, 8080];
  const free = await freePorts(written.length);
  const ports = Object.fromEntries(written.map((port, index) => [port, free[index] ?? 0]));
  const at = (port: number): string => `127.0.0.1:${ports[port]}`;
  const opened: Member[] = [];
  const openMember = async (options: quorate.OpenMemberOptions): Promise<Member> => {
    const member = await quorate.openMember(options);
    opened.push(member);
    return member;
  };
  const closeAll = async (): Promise<void> =>
    void (await Promise.all(opened.map(async (each) => each.close())));
  context.after(async () => {
    await closeAll();
    process.chdir(root);
    await directory[Symbol.asyncDispose]();
  });
  return {
    guide: new Guide(page, directory.path, ports),
    members: { a: at(7001), b: at(7002), c: at(7003) },
    moved: { a: at(7011), b: at(7012), c: at(7013) },
    webUrl: `http://${at(8080)}`,
    openMember,
    closeAll,
    closeLast: async () => opened.at(-1)?.close(),
    open: async (name: string, members: Record<string, string>, joins = false) =>
      openMember({ dataDir: `data/${name}`, name, members, joins }),
    /** Runs a snippet in this process, where the `given` variables exist. Resolves to its `member`. */
    run: async (snippet: string, given: object = {}): Promise<Member> => {
      const importModule = () => ({ ...quorate, openMember });
      return (await runSnippet(`${snippet}return member;`, {
        member: null,
        ...given,
        importModule,
      })) as Member;
    },
  };
}

/** Opens three members, and writes a greeting. */
async function found({
  open,
  members,
}: Awaited<ReturnType<typeof setUp>>): Promise<readonly [Member, Member, Member]> {
  const three = await Promise.all([open('a', members), open('b', members), open('c', members)]);
  await Promise.all(three.map(async ({ ready }) => ready));
  await three[0].client.put('greeting', 'hello', patient);
  return three;
}

/** Expects that these members have the greeting, and are part of one cluster of three voters. */
async function expectWhole(members: readonly Member[]): Promise<void> {
  await Promise.all(members.map(async ({ ready }) => ready));
  for (const { client } of members) {
    assert.equal((await client.get('greeting', patient))?.text(), 'hello');
    const learners = (await client.members(patient)).map(({ isLearner }) => isLearner);
    assert.deepEqual(learners, [false, false, false]);
  }
}

test('grow from one member to three', async (context) => {
  const { guide, run, openMember, closeAll } = await setUp(context, 'docs/guides/embedded-operations.md');
  const alone = await openMember({ dataDir: './data' });
  await alone.client.put('greeting', 'hello', patient);
  await alone.close();
  const [once, withSecret] = guide.blocks('members: { default:', 'dataDir: name ===');
  const always = withSecret.replace("clusterSecret: 'cluster.secret'", 'joins: true');
  await run(once);
  for (const _start of ['the first', 'a later one']) {
    await expectWhole(await Promise.all(['default', 'b', 'c'].map(async (name) => run(always, { name }))));
    await closeAll();
  }
});

test('grow with a secret, although the first member restarts, which says for whom it waits', async (context) => {
  const project = await setUp(context, 'docs/guides/embedded-operations.md');
  const { guide, run, openMember, closeAll, closeLast, members } = project;
  const warned = context.mock.method(process, 'emitWarning', () => undefined);
  const waits = (): string[] =>
    warned.mock.calls
      .map((call) => JSON.stringify(call.arguments))
      .filter((text) => text.includes('QUORATE_WAITING'));
  const alone = await openMember({ dataDir: './data' });
  await alone.client.put('greeting', 'hello', patient);
  await alone.close();
  await guide.succeeds('quorate secret create cluster.secret');
  const always = guide.block('dataDir: name ===');
  const begin = async (name: string) => run(always.replace('await member.ready;', ''), { name });
  const b = await begin('b');
  assert.deepEqual(waits(), []);
  await begin('default');
  await eventually('it names c', async () =>
    assert.match(waits().join(), new RegExp(`has run alone.* in members .*${members.c}`)),
  );
  await closeLast();
  const first = await begin('default');
  await assert.rejects(first.client.get('greeting', { timeoutMs: 200 }), /has run alone/);
  await expectWhole([first, b, await begin('c')]);
  await closeAll();
  await expectWhole(await Promise.all(['default', 'b', 'c'].map(async (name) => run(always, { name }))));
});

test('add a secret to three members, which serve after each step', async (context) => {
  const project = await setUp(context, 'docs/guides/embedded-operations.md');
  const { guide, run, members } = project;
  const [both, update] = guide.blocks('allow-plaintext', 'url.replace');
  const running = [...(await found(project))];
  await guide.succeeds('quorate secret create cluster.secret');
  const restartEach = async (program: string): Promise<void> => {
    for (const [index, name] of names.entries()) {
      await running[index]?.close();
      await running.at(index - 1)?.client.put('stopped', name, patient);
      running[index] = await run(program, { name, members });
      await expectWhole(running);
    }
  };
  await restartEach(both);
  for (const member of running.slice(0, 2)) await run(update, { member });
  await restartEach(both.replace(', settings }', ' }'));
  const urls = (await running[0]?.client.members(patient))?.flatMap(({ peerUrls }) => peerUrls);
  assert.deepEqual(new Set(urls), new Set(names.map((name) => `https://${members[name]}`)));
});

test('replace a lost directory, after a refused start, and once more', async (context) => {
  const project = await setUp(context, 'docs/guides/embedded-operations.md');
  const { guide, run, open, closeLast, members } = project;
  const [replace, rejoin] = guide.blocks('removeMember', 'data/c');
  const [a, b, c] = await found(project);
  // Both know that c has run.
  await expectWhole([a, b]);
  await c.close();
  await rm('data/c', { recursive: true });
  const refused = await open('c', members);
  const message = /client\.removeMember\(0x\w+n\) and client\.addMember\(\['http:.*joins: true/;
  await assert.rejects(refused.ready, { code: 'data-lost', message });
  await assert.rejects(refused.client.get('greeting', { timeoutMs: 200 }), { message });
  await refused.close();
  // The cluster has not added it again yet, so `joins` does not help.
  await assert.rejects(run(rejoin, { members }), { code: 'data-lost' });
  await closeLast();
  await run(replace, { member: a });
  const joined = await run(rejoin, { members });
  await expectWhole([a, b, joined]);

  await joined.close();
  await rm('data/c', { recursive: true });
  await assert.rejects(run(rejoin, { members }), { code: 'already-started', message });
  await run(replace, { member: b });
  await expectWhole([await run(rejoin, { members })]);
});

test('change the address of one member, and then of all', async (context) => {
  const project = await setUp(context, 'docs/guides/embedded-operations.md');
  const { guide, run, open, closeAll, members, moved } = project;
  const [moveOne, moveAll] = guide.blocks('const moving', 'force-new-cluster');
  const [a, b, c] = await found(project);
  await c.close();
  await run(moveOne, { member: a });
  await expectWhole([a, b, await open('c', { ...members, c: moved.c })]);

  await closeAll();
  await run(moveAll);
  for (const name of ['b', 'c']) await rm(`data/${name}`, { recursive: true });
  await expectWhole(await Promise.all(names.map(async (name) => open(name, moved, true))));
});

test('back up and restore', async (context) => {
  const project = await setUp(context, 'docs/guides/embedded-operations.md');
  const { guide, run, open, closeAll, moved } = project;
  const [save, restore] = guide.blocks('saveBackup', 'restoreMember');
  const [a] = await found(project);
  await run(save, { member: a });
  const later = await a.client.put('greeting', 'too late', patient);
  await closeAll();
  await rm('data', { recursive: true });
  for (const name of names) await run(restore, { name, members: moved });
  const restored = await Promise.all(names.map(async (name) => open(name, moved)));
  await expectWhole(restored);
  assert.ok(((await restored[0]?.client.put('a', '1', patient))?.revision ?? 0) > later.revision);
});

/** Stops its two workers one after the other, and prints the count of visits before each stop. Workers exit with their primary. */
const primaryProgram = `
  import cluster from 'node:cluster';
  import { once } from 'node:events';
  import { get } from 'node:http';
  import { text } from 'node:stream/consumers';
  cluster.setupPrimary({ exec: 'web.mjs' });
  const visit = async () => text((await once(get(process.argv[2], { agent: false }), 'response'))[0]);
  const workers = [];
  while (workers.length < 2) {
    workers.push(cluster.fork());
    await once(workers.at(-1), 'listening');
  }
  for (const worker of workers) {
    process.stdout.write((await visit()) + (await visit()));
    worker.process.kill('SIGINT');
    console.log('exit', (await once(worker, 'exit'))[0]);
  }`;

test('workers of node:cluster share one store, and one takes over when the host stops', async (context) => {
  const { guide, webUrl } = await setUp(context, 'docs/guides/embedded-deployment.md');
  await writeFile('web.mjs', withLongTimeout(guide.block('member.failed')));
  await writeFile('primary.mjs', primaryProgram);
  const output = await guide.succeeds(
    `DATA_DIR="$PWD/data" node --conditions=quorate-source primary.mjs ${webUrl}`,
  );
  assert.equal(output, '1\n2\nexit 0\n3\n4\nexit 0\n');
});

test('a job survives the death of its process', async (context) => {
  const { guide } = await setUp(context, 'docs/guides/nodejs.md');
  const job = guide.block('makes the report');
  await writeFile('job.mjs', job);
  const processes = names.map((name) => guide.start(`node --conditions=quorate-source job.mjs ${name}`));
  try {
    const worker = await eventually('one makes the report', () => {
      const reporter = processes.find(({ output }) => /process \d+, makes the report/.test(output));
      assert.ok(reporter !== undefined, processes.map(({ output }) => output).join('\n'));
      return reporter;
    });
    await worker[Symbol.asyncDispose]();
    const others = processes.filter((each) => each !== worker);
    const before = others.map(({ output }) => output.length);
    await eventually('another one goes on', () => {
      assert.ok(others.some(({ output }, index) => output.length > (before[index] ?? 0)));
    });
  } finally {
    await Promise.all(processes.map((each) => each[Symbol.asyncDispose]()));
  }
});

test('the service of the README counts on after the death of its leader', async (context) => {
  const { guide } = await setUp(context, 'README.md');
  const [service, failover, command] = guide.blocks('// service.mts', '// failover.test.mts', 'node service');
  await writeFile('service.mts', service);
  await writeFile('failover.test.mts', failover);
  const node = 'node --conditions=quorate-source';
  assert.match(await guide.succeeds(`${node} --test failover.test.mts`), /pass 1\n/);
  const start = command.replace('node', node).replace(/ +#.*\n/, '');
  const processes = names.map((name) => guide.start(start.replace(/a$/, name)));
  const numbersOf = ({ output }): number[] =>
    Array.from(output.matchAll(/counts (\d+)/g), ([, number]) => Number(number));
  try {
    const leader = await eventually(
      'one counts',
      () => processes.find((each) => numbersOf(each).length > 0) ?? assert.fail(),
    );
    await leader[Symbol.asyncDispose]();
    const last = Math.max(...processes.flatMap(numbersOf));
    await eventually('another one goes on', () =>
      assert.ok(Math.max(...processes.flatMap(numbersOf)) > last),
    );
    const numbers = processes.flatMap(numbersOf);
    assert.equal(new Set(numbers).size, numbers.length);
  } finally {
    await Promise.all(processes.map((each) => each[Symbol.asyncDispose]()));
  }
});

test('the members of a StatefulSet talk by TLS', async (context) => {
  const { guide, run, members } = await setUp(context, 'docs/guides/embedded-deployment.md');
  const addresses = Object.values(members);
  const onLoopback = (text: string): string =>
    text.replaceAll(/web-(\d)\.web:2380/g, (_, ordinal: string) => `${addresses[Number(ordinal)]}`);
  const [certificates, open] = guide.blocks('certs create', 'process.env.NAME');
  await guide.succeeds(onLoopback(certificates).replace(/ &&\n *kubectl .*/, ''));
  const pods = await Promise.all(
    addresses.map(async (address, ordinal) => {
      const code = onLoopback(open)
        .replace(':2379', ':0')
        .replace('[::]:2380', address)
        .replace('/data', `data/${ordinal}`);
      return run(code.replaceAll('/certs/', 'certs/'), { process: { env: { NAME: `web-${ordinal}` } } });
    }),
  );
  await pods[0]?.client.put('greeting', 'hello', patient);
  await expectWhole(pods);
});
