import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import test from 'node:test';
import { runCommand } from './testing/run-command.ts';

const repository = join(import.meta.dirname, '../../..');

/** Makes a process print the URL of each module that it loads. */
const printModules = `import { registerHooks } from 'node:module';
registerHooks({ load(url, context, next) { console.error(url); return next(url, context); } });`;

/** The files of the repository that a command line loads. */
async function modulesOf(args: readonly string[]): Promise<string[]> {
  const hook = `data:text/javascript,${encodeURIComponent(printModules)}`;
  const command = join(repository, 'bin/quorate.js');
  const nodeArgs = ['--conditions=quorate-source', `--import=${hook}`, command, ...args];
  const output = await new Promise<string>((resolve) => {
    execFile(process.execPath, nodeArgs, (_error, _stdout, stderr) => resolve(stderr));
  });
  const root = `file://${repository}/`;
  return output.split('\n').flatMap((line) => (line.startsWith(root) ? [line.slice(root.length)] : []));
}

test('a command loads neither the server nor other commands', async () => {
  const modules = await modulesOf(['--endpoints', '127.0.0.1:1', 'get', 'color']);
  const packages = new Set(modules.map((path) => /^bin|^\w+\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? path));
  assert.deepEqual([...packages].toSorted(), [
    'bin',
    'node_modules/@exodus/bytes',
    'node_modules/commander',
    'packages/cli',
    'packages/client',
    'packages/embedded',
    'packages/grpc',
    'packages/protocol',
    'packages/server',
    'packages/text',
  ]);
  const library = modules
    .filter((path) => path.startsWith('packages/embedded/'))
    .map((path) => path.slice(path.lastIndexOf('/') + 1));
  assert.deepEqual(library.toSorted(), ['message-limits.ts', 'package.json', 'version.ts']);
  const server = modules.filter((path) => path.startsWith('packages/server/'));
  assert.deepEqual(server, ['packages/server/src/configuration/duration.ts'], 'how times are written');
  const folder = 'packages/cli/src/commands/';
  const commands = modules.flatMap((path) => (path.startsWith(folder) ? [path.slice(folder.length)] : []));
  assert.deepEqual(commands.toSorted(), ['client-commands.ts', 'get.ts', 'key-range.ts']);
  assert(!modules.some((path) => path.includes('/quorate/peer/')), 'members talk otherwise');
});

test('--version loads no command', async () => {
  const modules = await modulesOf(['--version']);
  const commands = modules.filter((path) => path.startsWith('packages/cli/src/commands/'));
  assert.deepEqual(commands, ['packages/cli/src/commands/client-commands.ts'], 'their table');
  assert.match((await runCommand(['--version'])).stdout, /^\d+\.\d+\.\d+\n$/);
});

test('serve and up do not load the client, and up does not load the server', async () => {
  const packagesOf = async (...args: string[]): Promise<Set<string | undefined>> =>
    new Set(
      (await modulesOf(args)).map((path) => /^(?:packages|node_modules\/@grpc)\/[^/]+/.exec(path)?.[0]),
    );
  const member = await packagesOf('serve', '--version');
  assert(member.has('packages/replica'));
  assert(!member.has('packages/client') && !member.has('node_modules/@grpc/grpc-js'));
  const supervisor = await packagesOf('up', '--help');
  assert(supervisor.has('packages/server'), 'it declares the options');
  assert(!supervisor.has('packages/client') && !supervisor.has('packages/kv'));
});

test('a repeated option that selects keys, a time or a revision is refused, also in the shell', async () => {
  const environment = { QUORATE_ENDPOINTS: '127.0.0.1:1' };
  const lines = [
    'undo --to 1 --prefix a/ --prefix b/',
    'undo --all --to 1 --to=2',
    'get a --rev 1 --rev 2',
    'watch a --only puts --only deletions',
    'jobs list --namespace a/ --namespace b/',
    'queues --prefix a/ --prefix b/',
    'snapshot status file --at 1h --at 2h',
    'snapshot status file --revision 1 --revision 2',
  ];
  for (const line of lines) {
    const direct = await runCommand(line.split(' '), { environment });
    for (const { code, stderr } of [direct, await runCommand(['shell'], { environment, stdin: line })]) {
      assert.equal(code, 2, line);
      assert.match(stderr, /--\w+ is given more than once/);
    }
  }
  const overridden = await runCommand(['queues', '--prefix', 'a/', '-e', '127.0.0.1:2', '-e', '127.0.0.1:1']);
  assert.match(overridden.stderr, /127\.0\.0\.1:1 is not available/);
});

test('options may precede the command, and an unknown command gets a suggestion', async () => {
  const run = async (...args: string[]): Promise<string> => (await runCommand(args)).stderr;
  const refused = /^quorate: 127\.0\.0\.1:1 is not available/;
  assert.match(await run('-e', '127.0.0.1:1', '--timeout=1s', 'get', 'put'), refused);
  assert.match(await run('--endpoints', 'get', 'gett'), /unknown command 'gett'.*Did you mean get/);
  assert.match(await run('--nonsense', 'get'), /unknown option '--nonsense'/);
  assert.match(await run('get', 'color', '--endpoints'), /argument missing/);
});
