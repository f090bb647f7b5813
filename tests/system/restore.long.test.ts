/** Every source is restored through every entrance, and a member with the same configuration serves it. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { CertificateDirectory } from '@quorate/certificates';
import { runCommand } from '@quorate/cli/testing';
import { openMember, QuorateClient, restoreMember, restoreMemberAt } from 'quorate';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { backedUp, writeSmallBackup } from './harness/small-backup.ts';
import { runSnippet } from './harness/snippet.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs as timeoutMs } from './harness/test-cluster.ts';

/** The cluster has `red` at revision 2, and `blue` at revision 3. Without a file, the source is the URL. */
const sources = [
  { title: 'a snapshot', file: 'saved/z.snapshot', color: 'red' },
  { title: 'a folder', file: 'saved', color: 'blue' },
  { title: "etcd's data", file: 'etcd', color: 'blue' },
  { title: 'a converted moment', file: 'moment.snapshot', color: 'red' },
  { title: 'a URL', color: 'blue' },
  { title: 'a URL with a revision', revision: 2, color: 'red' },
];
const user = { name: 'root', password: 'secret' };

for (const isSecure of [false, true]) {
  describe(isSecure ? 'with TLS, users and a key' : 'without security', () => {
    let directory: TemporaryDirectory;
    let url: string;
    let endpoint: string;
    let settings: Record<string, string>;
    const at = (name: string): string => join(directory.path, name);
    const optionsOf = (dataDir: string) => ({ name: 'n1', dataDir, listenClientUrls: [endpoint], settings });
    const connect = (login = isSecure) =>
      new QuorateClient({
        endpoints: endpoint,
        timeoutMs,
        ...(isSecure && { tls: { ca: at('ca.crt') } }),
        ...(login && { user }),
      });

    async function quorate(args: readonly string[], environment = {}): Promise<string> {
      const { code, stdout, stderr } = await runCommand([...args, '--config-file=member.yaml'], {
        directory: directory.path,
        environment,
      });
      assert.equal(code, 0, stderr);
      return stdout;
    }

    async function secure(): Promise<Record<string, string>> {
      const certificates = new CertificateDirectory(directory.path);
      await certificates.createAuthority();
      await certificates.issue([{ kind: 'member', name: 'n1', peerUrl: 'https://127.0.0.1:2380' }]);
      await writeFile(at('key'), randomBytes(32).toString('hex'));
      const passwords = { 'password-hash': 'bcrypt', 'bcrypt-cost': '4' };
      return {
        'cert-file': at('n1.crt'),
        'key-file': at('n1.key'),
        'backup-key-file': at('key'),
        ...passwords,
      };
    }

    before(async () => {
      directory = await TemporaryDirectory.create();
      url = pathToFileURL(at('bucket')).href;
      endpoint = `${isSecure ? 'https' : 'http'}://127.0.0.1:${(await freePorts(1))[0]}`;
      // The restored clusters write elsewhere, so that the newest state stays the same.
      const later = pathToFileURL(at('later')).href;
      settings = { 'initial-cluster-token': 'ours', 'backup-url': later, ...(isSecure && (await secure())) };
      await writeFile(at('member.yaml'), JSON.stringify({ name: 'n1', ...settings }));
      for (const folder of ['saved', 'etcd/member/snap']) await mkdir(at(folder), { recursive: true });
      await using member = await openMember({
        ...optionsOf(at('lost')),
        ...(isSecure && { user }),
        settings: { ...settings, 'backup-url': url },
      });
      const { client } = member;
      await backedUp(url, 1);
      if (isSecure) {
        await client.users.add(user.name, { password: user.password, timeoutMs });
        await client.users.grantRole(user.name, 'root', { timeoutMs });
        await client.authentication.enable({ timeoutMs });
      }
      for (const [color, file] of Object.entries({ red: 'z', blue: 'a' })) {
        await client.put('color', color, { timeoutMs });
        await member.saveBackup(at(`saved/${file}.snapshot`));
      }
      await backedUp(url, 3);
      await quorate(['snapshot', 'convert', url, 'etcd/member/snap/db', '--format=etcd']);
      await quorate(['snapshot', 'convert', url, 'moment.snapshot', '--revision=2']);
    });
    after(() => directory[Symbol.asyncDispose]());

    for (const { title, file, revision, color } of sources) {
      for (const entrance of ['command', 'library']) {
        test(`${title} is restored by the ${entrance}`, async () => {
          const options = optionsOf(at(`${title} ${entrance}`));
          const expected = color === 'red' ? 2 : 3;
          const bumpRevision = file?.startsWith('etcd') ? 0 : undefined;
          if (entrance === 'command') {
            const source = [file ?? url, ...(revision === undefined ? [] : [`--revision=${revision}`])];
            assert.equal(
              JSON.parse(await quorate(['snapshot', 'status', ...source, '--json'])).revision,
              expected,
            );
            const command = [file === undefined ? 'backup' : 'snapshot', 'restore', ...source];
            if (bumpRevision !== undefined) command.push(`--bump-revision=${bumpRevision}`);
            await quorate([...command, '--listen-client-urls', endpoint], {
              QUORATE_DATA_DIR: options.dataDir,
            });
          } else if (file === undefined) {
            await restoreMemberAt(options, { url, revision });
          } else {
            await restoreMember(options, { file: at(file), bumpRevision });
          }
          await using _member = await openMember(options);
          await using client = connect();
          const found = await client.get('color');
          assert.deepEqual([found?.text(), found?.modRevision], [color, expected]);
          const raisedBy = (await client.put('next', '')).revision - expected - 1;
          // The default bump depends on the date.
          assert.ok(bumpRevision === 0 ? raisedBy === 0 : raisedBy >= 1e9, `raised by ${raisedBy}`);
          await using outsider = connect(false);
          if (isSecure) await assert.rejects(outsider.get('color'), { code: 'unauthenticated' });
        });
      }
    }

    test('what a restore cannot follow is refused', async () => {
      for (const [message, ...args] of [
        [/--revision needs the URL/, 'saved', '--revision=2'],
        [/Write file:/, 'bucket'],
        [/--dry-run is no option/, 'saved', '--dry-run'],
        [/go after the file/, '--engine', 'memory', 'saved'],
        [/absent\.yaml/, 'saved', '--config-file=absent.yaml'],
        [
          /restore only a,/,
          'saved',
          '--initial-cluster=a=http://127.0.0.1:1',
          '--initial-cluster-state=auto',
        ],
      ] as const) {
        const { code, stderr } = await runCommand(['snapshot', 'restore', ...args], {
          directory: directory.path,
        });
        assert.match(stderr, message);
        assert.equal(code, 2);
      }
    });
  });
}

test('the guide restores an embedded member, and the members of compose.yaml', async () => {
  await using directory = await TemporaryDirectory.create();
  const url = pathToFileURL(await writeSmallBackup(directory.path)).href;
  const guide = new Guide('docs/operating/restore.md');
  const [program, script] = guide
    .blocks('restoreMemberAt', 'docker compose')
    .map((block) => block.replace('s3://backups/quorate', url));
  const options = { dataDir: join(directory.path, 'embedded') };
  await runSnippet(program, { options });
  await using member = await openMember(options);
  assert.equal((await member.client.get('color', { timeoutMs }))?.text(), 'blue');

  // Without an engine, each command runs here, with the variables of the image and of its service.
  const read = (file: string) => readFile(join(import.meta.dirname, '../..', file), 'utf8');
  const [shared, ...services] = (await read('compose.yaml')).split(/^ {2}(?=n\d:)/m);
  const calls = await guide.succeeds(`docker() { echo "$*"; }\n${script}`);
  const emptied = [...calls.matchAll(/sh (\w+) -c rm -rf/g)].map(([, name]) => name);
  assert.deepEqual(emptied, ['n1', 'n2', 'n3']);
  const restored: string[] = [];
  for (const [, name, command] of calls.matchAll(/sh (\w+) -c quorate (.*)/g)) {
    const text = [await read('Dockerfile'), shared, services.find((each) => each.startsWith(name))].join(
      '\n',
    );
    const variables = text.matchAll(/(QUORATE_\w+)(?:=|: )"?([^\s"]+)/g).map((match) => match.slice(1));
    const environment = { ...Object.fromEntries(variables), QUORATE_DATA_DIR: name };
    const { stdout, stderr } = await runCommand(command.split(' '), {
      directory: directory.path,
      environment,
    });
    restored.push(/member (\w+) of cluster[^]*then the others/.exec(stdout)?.[1] ?? assert.fail(stderr));
  }
  assert.deepEqual(restored, ['n1']);
});
