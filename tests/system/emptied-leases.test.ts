// Old logs replay by the rules for leases of their cluster version.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { parseObjectName } from '@quorate/backup';
import { type EmbeddedMember, openMember, type OpenMemberOptions, restoreMemberAt } from 'quorate';
import { filesOf, readContent, unpack } from '../fixtures/fixture.ts';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

/** The script that made the folders beside it. It says what they hold. */
const recorder = 'tests/fixtures/emptied-leases/record.ts';

async function open(options: OpenMemberOptions): Promise<EmbeddedMember> {
  const member = await openMember({ ...options, listenClientUrls: ['http://127.0.0.1:0'] });
  await member.ready;
  return member;
}

async function unpackFixture(name: string, directory: string) {
  await unpack(join(import.meta.dirname, '../..', dirname(recorder), name), directory);
  return JSON.parse(await readFile(join(directory, 'expected.json'), 'utf8'));
}

for (const [name, engine, isForgotten] of [
  ['version-4', 'memory', true],
  ['version-4-raised', 'sqlite', true],
  ['version-5', 'memory', false],
] as const) {
  describe(name, () => {
    for (const source of ['data directory', 'continuous backup']) {
      test(`its ${source} has the history and the leases that the release had`, async () => {
        await using directory = await TemporaryDirectory.create();
        const { content } = await unpackFixture(name, directory.path);
        const dataDir = join(directory.path, source === 'data directory' ? 'data' : 'restored');
        const options = { name: 'm1', dataDir, engine };
        const url = pathToFileURL(join(directory.path, 'bucket'));
        if (source === 'continuous backup') await restoreMemberAt(options, { url, bumpRevision: 0 });
        await using member = await open(options);
        const range = { compactedRevision: 1, revision: content.revision };
        assert.deepEqual(await readContent(member.client, range, false), content);
        assert.equal((await member.client.put('after', 'the upgrade')).revision, content.revision + 1);
      });
    }

    test('the upgraded member adds to the backup, which restores times on both sides of the upgrade', async () => {
      await using directory = await TemporaryDirectory.create();
      const { content } = await unpackFixture(name, directory.path);
      const bucket = join(directory.path, 'bucket');
      const url = pathToFileURL(bucket);
      const timeOf = async (revision: number): Promise<Date> => {
        const objects = (await filesOf(bucket)).map((file) => parseObjectName(relative(bucket, file)));
        const found = objects.find((object) => object?.revision === revision);
        return new Date((found ?? assert.fail(`the backup lacks revision ${revision}`)).wallMs);
      };
      const times = [await timeOf(content.revision)];
      {
        await using member = await open({
          name: 'm1',
          dataDir: join(directory.path, 'data'),
          engine,
          backupUrl: url,
        });
        const { revision } = await member.client.put('after', 'the upgrade');
        times.push(await eventually('the write is backed up', () => timeOf(revision)));
      }
      for (const [added, at] of times.entries()) {
        const options = { name: 'm1', dataDir: join(directory.path, `restored-${added}`), engine };
        const { revision } = await restoreMemberAt(options, { url, at, bumpRevision: 0 });
        assert.equal(revision, content.revision + added);
      }
    });

    test('undo tells a TTL that the cluster has forgotten from one that has ended', async () => {
      await using directory = await TemporaryDirectory.create();
      const { undoRevision } = await unpackFixture(name, directory.path);
      const path = (part: string): string => join(directory.path, part);
      await using member = await open({ name: 'm1', dataDir: path('data'), engine });
      const connection = [`--endpoints=${member.clientUrls[0]}`, '--timeout=2m'];
      const target = ['--prefix=undo/', `--to=${undoRevision}`, `--state-dir=${path('undo')}`];
      const undo = async (...flags: string[]) => {
        const { code, stdout } = await quorate(['undo', ...target, ...connection, '--json', ...flags]);
        return { code, ...JSON.parse(stdout).ttls };
      };
      const kept = { code: 0, kept: 1, unknown: 0 };
      const expected = isForgotten ? { code: 1, kept: 0, unknown: 1 } : kept;
      assert.equal((await quorate(['snapshot', 'save', path('raised'), ...connection])).code, 0);
      assert.deepEqual(await undo('--dry-run'), expected);
      for (const snapshot of ['snapshot', 'raised']) {
        assert.deepEqual(await undo('--dry-run', `--snapshot=${path(snapshot)}`), expected, snapshot);
      }

      assert.deepEqual(await undo('--yes', `--backup-url=${pathToFileURL(path('bucket')).href}`), kept);
      assert.equal((await member.client.get('undo/key'))?.text(), 'deleted');
      assert(Number.isFinite(await member.client.ttl('undo/key')));
    });
  });
}
