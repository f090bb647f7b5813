import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { forceNewCluster } from '@quorate/server';
import { NodeFileSystem } from '@quorate/storage/node';
import { openMember, type OpenMemberOptions, restoreMember, restoreMemberAt } from 'quorate';

const service = 4321;
const patient = { timeoutMs: 120_000 };
const engines = ['sqlite', 'lmdb', 'segments', 'memory'] as const;

/** A folder of root in which everybody may write, with an empty data directory of the service. */
function site(context: TestContext): { root: string; dataDir: string } {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'quorate-')));
  context.after(() => fs.rmSync(root, { recursive: true }));
  fs.chmodSync(root, 0o777);
  const dataDir = join(root, 'data');
  fs.mkdirSync(dataDir);
  fs.chownSync(dataDir, service, service);
  return { root, dataDir };
}

/** The names below a folder. Folders that vanish meanwhile are left out. */
function namesIn(folder: string): string[] {
  try {
    return fs.readdirSync(folder, { recursive: true, encoding: 'utf8' });
  } catch (error) {
    assert.equal((error as NodeJS.ErrnoException).code, 'ENOENT');
    return namesIn(folder);
  }
}

function ofRoot(folder: string): string[] {
  return namesIn(folder).filter(
    (name) => fs.lstatSync(join(folder, name), { throwIfNoEntry: false })?.uid === 0,
  );
}

/** Collects what belongs to root now and then while it works, because a kill at that moment would leave it. */
function watch(context: TestContext, folder: string): Set<string> {
  const found = new Set<string>();
  const timer = setInterval(() => {
    if (fs.existsSync(folder)) for (const name of ofRoot(folder)) found.add(name);
  }, 10);
  context.after(() => clearInterval(timer));
  return found;
}

/** The service loads the code as root, because it may not be able to read the sources. */
async function readAsService(options: OpenMemberOptions): Promise<string> {
  const program = `
    const { openMember } = await import(${JSON.stringify(import.meta.resolve('quorate'))});
    const options = JSON.parse(process.argv[1]);
    await (await openMember({ dataDir: options.dataDir + '-warm', shared: true, engine: options.engine })).close();
    process.setgid(${service});
    process.setuid(${service});
    const member = await openMember(options);
    await member.client.put('by', 'service', { timeoutMs: 120_000 });
    console.log((await member.client.get('color', { timeoutMs: 120_000 })).text());
    await member.close();`;
  const flags = ['--conditions=quorate-source', '--input-type=module', '-e', program];
  return (await promisify(execFile)(process.execPath, [...flags, JSON.stringify(options)])).stdout.trim();
}

describe('root leaves nothing of its own', { skip: process.geteuid?.() !== 0 && 'it needs root' }, () => {
  for (const engine of engines) {
    test(`as a host with ${engine}, its backups and its audit log`, async (context) => {
      const { root, dataDir } = site(context);
      const found = watch(context, root);
      const saved = join(root, 'saved');
      const settings = { 'backup-dir': saved, 'audit-log': join(dataDir, 'audit.log'), 'snapshot-count': 10 };
      const options = { dataDir, engine, shared: true };
      {
        await using member = await openMember({ ...options, settings, backupUrl: `file://${root}/a/bucket` });
        for (let count = 0; count < 30; count++) await member.client.put('color', 'blue', patient);
        for (const pattern of [/^saved\/[^.].*\.snapshot$/, /^a\/bucket\/.*\.snapshot$/])
          while (!namesIn(root).some((name) => pattern.test(name))) await sleep(10);
        await member.saveBackup(join(saved, 'manual.snapshot'));
      }
      assert.deepEqual([...found, ...ofRoot(root)], []);
      assert.equal(await readAsService(options), 'blue');
    });
  }

  test('when it changes the engine, quarantines a damaged one, or recovers the cluster', async (context) => {
    const { root, dataDir } = site(context);
    const found = watch(context, root);
    const write = async (engine: OpenMemberOptions['engine']) => {
      await using member = await openMember({ dataDir, engine });
      await member.client.put('color', 'blue', patient);
    };
    for (const engine of ['sqlite', 'segments', 'lmdb', 'segments', 'sqlite'] as const) await write(engine);
    fs.writeFileSync(join(dataDir, 'state/store.sqlite'), 'no database'.repeat(1000));
    await write('sqlite');
    assert(fs.existsSync(join(dataDir, 'state.damaged')));
    const random = { integer: () => 1 };
    await forceNewCluster({
      fileSystem: new NodeFileSystem(),
      path: dataDir,
      random,
      logger: { info: () => {}, warn: () => {} },
      confirm: async () => true,
    });
    assert.deepEqual([...found, ...ofRoot(root)], []);
  });

  test('as a host that may change owners, but not the mode of what others own', async (context) => {
    // As in a container that has dropped all other capabilities.
    const limited = ['--inh-caps=-all', '--bounding-set=-all,+chown,+dac_override', process.execPath];
    if (spawnSync('setpriv', [...limited, '--version']).status !== 0) return context.skip('it needs setpriv');
    const { root, dataDir } = site(context);
    const program = `
      const member = await (await import(process.argv[1])).openMember({ dataDir: process.argv[2], shared: true });
      await member.client.put('color', 'blue', { timeoutMs: 120_000 });
      await member.close();`;
    const flags = ['--conditions=quorate-source', '--input-type=module', '-e', program];
    await promisify(execFile)('setpriv', [...limited, ...flags, import.meta.resolve('quorate'), dataDir]);
    assert.deepEqual(ofRoot(root), []);
  });

  test('when it restores a file or a URL', async (context) => {
    const [source, target] = [site(context), site(context)];
    const [file, url] = [join(source.root, 'file.snapshot'), `file://${source.root}/bucket`];
    {
      await using member = await openMember({ dataDir: source.dataDir, backupUrl: url });
      await member.client.put('color', 'blue', patient);
      await member.saveBackup(file);
    }
    assert.equal(fs.statSync(file).uid, 0, 'a copy outside the store and its backup stays with root');
    fs.chownSync(target.root, service, service);
    const found = watch(context, target.root);
    await restoreMember({ dataDir: target.dataDir }, { file });
    const missing = join(target.root, 'new', 'data');
    await restoreMemberAt({ dataDir: missing }, { url });
    assert.deepEqual([...found, ...ofRoot(target.root)], []);
    assert.equal(await readAsService({ dataDir: missing }), 'blue');
  });
});

test("a snapshot that root saves through a store's socket into a folder of its owner goes to that owner", {
  skip: process.geteuid?.() !== 0 && 'it needs root',
}, async (context) => {
  const { root, dataDir } = site(context);
  await using member = await openMember({ dataDir, shared: true, engine: 'memory' });
  await member.ready;
  const command = ['--conditions=quorate-source', join(import.meta.dirname, '../../bin/quorate.js')];
  const owners: number[] = [];
  for (const uid of [service, service + 1]) {
    const folder = fs.mkdtempSync(join(root, 'saved-'));
    fs.chownSync(folder, uid, uid);
    const file = join(folder, 'by-hand.snapshot');
    const options = ['--endpoints', `unix://${dataDir}/sockets/client.sock`, '--timeout', '2m'];
    await promisify(execFile)(process.execPath, [...command, 'snapshot', 'save', file, ...options]);
    owners.push(fs.statSync(file).uid);
  }
  assert.deepEqual(owners, [service, 0]);
});
