/** The packed file, with the test runners, the HTTP mocks and the compiler that its users have. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import manifest from '../../package.json' with { type: 'json' };
import { succeed } from './harness/command.ts';
import { freePorts } from './harness/free-ports.ts';
import { installInto, packPackage } from './harness/installed-package.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const directory = await TemporaryDirectory.create();
const write = (name: string, text: string): Promise<void> => writeFile(join(directory.path, name), text);

before(async () => {
  const tools = ['jest@30.5.2', 'vitest@4.1.12', 'typescript@5.9.3', 'nock@15.0.7', 'msw@3.0.13'];
  const lmdb = `lmdb@${manifest.devDependencies.lmdb}`;
  await installInto(directory.path, ['--ignore-scripts', await packPackage(directory.path), lmdb, ...tools]);
});
after(() => directory[Symbol.asyncDispose]());

async function node(...args: string[]): Promise<string> {
  const environment = { CLIENT_URL: `http://127.0.0.1:${(await freePorts(1)).join()}` };
  return (await succeed(process.execPath, args, { directory: directory.path, environment })).stdout;
}

/** Runs the files with `pattern` in their names, in one process. Resolves to the number of tests that have passed. */
async function runJest(pattern: string): Promise<number> {
  const jest = ['--experimental-vm-modules', 'node_modules/jest/bin/jest.js', pattern];
  const flags = ['--runInBand', '--no-watchman', '--cacheDirectory=cache', '--testTimeout=300000', '--json'];
  return JSON.parse(await node(...jest, ...flags)).numPassedTests;
}

/** Eight tests. `runner` is the object with the fake timers. */
const suite = `
const { openMember, QuorateClient } = quorate;
const vm = process.getBuiltinModule('node:vm');
const newDirectory = () => process.getBuiltinModule('node:fs').mkdtempSync('data-') + '/member';
const slow = { timeoutMs: 120_000 };
afterEach(() => void runner.useRealTimers());

test.each(['sqlite', 'lmdb'])('a member keeps bytes of any realm in %s', async (engine) => {
  const options = { dataDir: newDirectory(), engine };
  const first = await openMember(options);
  await first.client.put(new TextEncoder().encode('a'), vm.runInNewContext('Uint8Array.of(49)'), slow);
  await expect(openMember(options)).rejects.toThrow(/in use/);
  await first.close();
  const second = await openMember(options);
  expect((await second.client.get(vm.runInNewContext('Uint8Array.of(97)'), slow)).text()).toBe('1');
  await second.close();
});

test('a member runs on its own thread', async () => {
  const member = await openMember({ dataDir: newDirectory(), shared: true, thread: true });
  expect(await member.client.increment('n', 1, slow)).toBe(1);
  await member.close();
});

test('an error of Node.js is explained', async () => {
  const opening = openMember({ dataDir: newDirectory(), backupUrl: 'file:///100%' });
  await expect(opening).rejects.toThrow(/stray %/);
});

describe.each(['useRealTimers', 'useFakeTimers'])('%s', (timers) => {
  beforeEach(() => void runner[timers]());

  test('clients write, watch and lock', async () => {
    const member = await openMember({ dataDir: newDirectory(), listenClientUrls: [process.env.CLIENT_URL] });
    const remote = new QuorateClient({ endpoints: process.env.CLIENT_URL, ...slow });
    for (const client of [remote, member.client]) {
      await Promise.all(Array.from({ length: 600 }, (_, index) => client.put('key/' + index, 'x', slow)));
      const { revision } = await client.put('a', '1', slow);
      for await (const event of client.watch('a', { startRevision: revision })) {
        expect(event.type).toBe('put');
        break;
      }
      await (await client.lock('reports', { ttlSeconds: 3600 })).release();
    }
    await remote.close();
    await member.close();
  });

  test('a simulated cluster survives its leader', () =>
    testing.withTestCluster({ members: 3, seed: 7 }, async (cluster) => {
      await cluster.client.put('a', '1');
      cluster.kill(cluster.leader);
      await cluster.startProcess('worker').run(() => new Promise((resolve) => setTimeout(resolve, 5000)));
      expect((await cluster.client.get('a')).text()).toBe('1');
    }));
});
`;
const imports = "import * as quorate from 'quorate';\nimport * as testing from 'quorate/testing';\n";
const requires = "const quorate = require('quorate');\nconst testing = require('quorate/testing');\n";

test('members and clients work in Jest, imported or required', async () => {
  await write('jest.test.mjs', `${imports}const runner = import.meta.jest;${suite}`);
  await write('jest.test.js', `${requires}const runner = jest;${suite}`);
  assert.equal(await runJest('jest.test'), 16);
});

test('members and clients work in Vitest', async () => {
  await write('vitest.test.mjs', `${imports}const runner = vi;${suite}`);
  const flags = ['--globals', '--testTimeout=300000', '--reporter=json'];
  const report = await node('node_modules/vitest/vitest.mjs', 'run', 'vitest.test', ...flags);
  assert.equal(JSON.parse(report).numPassedTests, 8);
});

/** Each refuses every HTTP request. */
const mocks = {
  nock: "(await import('nock')).default.disableNetConnect();",
  MSW: `const { http, HttpResponse } = await import('msw');
    (await import('msw/node')).setupServer(http.all('*', () => HttpResponse.error())).listen();`,
};

for (const [name, mock] of Object.entries(mocks)) {
  test(`members open, share a directory and take over from a killed host beside ${name}`, async () => {
    const program = `
      import assert from 'node:assert/strict';
      import { fork } from 'node:child_process';
      import { once } from 'node:events';
      import { openMember } from 'quorate';
      ${mock}
      const slow = { timeoutMs: 120_000 };
      // The path is too long for the address of a socket.
      const dataDir = '${name}-' + 'x'.repeat(110);
      const options = { dataDir, listenClientUrls: ['unix://${join(directory.path, name)}.sock'] };
      if (process.send) {
        await (await openMember({ ...options, shared: true })).client.increment('n', 1, slow);
        process.on('disconnect', () => process.exit()).send('open');
      } else {
        for (const thread of [false, true]) {
          const host = fork(import.meta.filename);
          await once(host, 'message');
          await assert.rejects(openMember({ dataDir }), { code: 'locked' });
          const guest = await openMember({ ...options, shared: true, thread });
          assert.match(await guest.metrics(), /^grpc_server_handled_total/m);
          host.kill('SIGKILL');
          await once(host, 'exit');
          await guest.client.increment('n', 1, slow);
          await guest.close();
        }
        const alone = await openMember(options);
        console.log((await alone.client.get('n', slow)).text());
        await alone.close();
      }`;
    await write('mocked.mjs', program);
    assert.equal(await node('mocked.mjs'), '4\n');
  });
}

test('members open in Jest beside the nock of an earlier test file', async () => {
  const program = `${imports}import 'nock';
    test.each([false, true])('shared: %s', async (shared) => {
      const member = await quorate.openMember({ dataDir: 'leftover-' + shared, shared });
      await member.client.put('a', '1', { timeoutMs: 120_000 });
      await member.close();
    });`;
  for (const name of ['first', 'second']) await write(`${name}.nock.test.mjs`, program);
  assert.equal(await runJest('nock.test'), 4);
});

for (const module of ['commonjs', 'node16']) {
  test(`TypeScript 5 finds every export from CommonJS with module ${module}`, async () => {
    const types = Object.keys(manifest.exports)
      .filter((path) => path !== './package.json')
      .map((path, index) => `import * as export${index} from 'quorate${path.slice(1)}';`);
    const program = `${types.join('\n')}
      import { openMember } from 'quorate';
      void openMember({ dataDir: '${module}' }).then(async (member) => {
        await member.client.put('a', '1', { timeoutMs: 120_000 });
        // @ts-expect-error -- the text is typed, and is no number
        const text: number | undefined = (await member.client.get('a', { timeoutMs: 120_000 }))?.text();
        console.log(text);
        await member.close();
      });`;
    await write('program.ts', program);
    const typeRoots = join(import.meta.dirname, '../../node_modules/@types');
    const flags = [
      '--strict',
      '--skipLibCheck',
      '--target',
      'es2021',
      '--types',
      'node',
      '--typeRoots',
      typeRoots,
    ];
    await node('node_modules/typescript/bin/tsc', '--module', module, ...flags, 'program.ts');
    assert.equal(await node('program.js'), '1\n');
  });
}
