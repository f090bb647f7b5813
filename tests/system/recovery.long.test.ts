import assert from 'node:assert/strict';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CleanupStack } from '@quorate/replica';
import { openMember } from 'quorate';
import { quorate } from './harness/command.ts';

const patient = { timeoutMs: 120_000 };

async function scratch(parts) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-recovery-'));
  parts.defer(async () => rm(directory, { recursive: true, force: true }));
  return directory;
}

async function recover(dataDir, ...flags) {
  const result = await quorate([
    'recover',
    '--force-new-cluster',
    '--yes',
    '--json',
    `--data-dir=${dataDir}`,
    ...flags,
  ]);
  assert.equal(result.code, 0, result.stderr);
  return JSON.parse(result.stdout);
}

for (const engine of ['sqlite', 'segments', 'lmdb', 'memory']) {
  test(`a recovery of an old copy in ${engine} reuses no fencing token, and undo reads its history`, async () => {
    await using parts = new CleanupStack();
    const directory = await scratch(parts);
    const [dataDir, copy] = [join(directory, 'data'), join(directory, 'copy')];
    // The log then begins after its first entries, so the recovery needs the state machine or its snapshot.
    const settings = { 'snapshot-count': 10, 'snapshot-catchup-entries': 1 };
    let member = await openMember({ dataDir, engine, settings });
    parts.defer(async () => member.close());
    const first = await member.client.put('color', 'blue', patient);
    for (let round = 0; round < 50; round += 1) await member.client.put('color', `red ${round}`, patient);
    await member.close();
    await cp(dataDir, copy, { recursive: true });
    member = await openMember({ dataDir, engine });
    const lostToken = await member.client.lock('report', async ({ fencingToken }) => fencingToken);
    await member.close();

    const { revision, bumpRevision, historyFile, sourceClusterId } = await recover(copy);
    assert.equal(revision, first.revision + 50 + bumpRevision);
    member = await openMember({ dataDir: copy, engine, listenClientUrls: ['http://127.0.0.1:0'] });
    assert.equal((await member.client.get('color', patient)).text(), 'red 49');
    assert.ok((await member.client.lock('report', async ({ fencingToken }) => fencingToken)) > lostToken);
    await assert.rejects(member.client.get('color', { revision: first.revision }), { code: 'compacted' });
    const undo = ['undo', '--prefix=color', `--to=${first.revision}`, `--snapshot=${historyFile}`, '--yes'];
    const undone = await quorate([
      ...undo,
      `--cluster=${sourceClusterId}`,
      `--endpoints=${member.clientUrls[0]}`,
    ]);
    assert.equal(undone.code, 0, undone.stderr);
    assert.equal((await member.client.get('color', patient)).text(), 'blue');
  });
}

test('a recovery with the bump 0 keeps revisions and history, and later ones pass 32 bits', async () => {
  await using parts = new CleanupStack();
  const dataDir = await scratch(parts);
  let member = await openMember({ dataDir });
  parts.defer(async () => member.close());
  const first = await member.client.put('color', 'blue', patient);
  let { revision } = await member.client.put('color', 'red', patient);
  await member.close();
  await recover(dataDir, '--bump-revision=0');
  member = await openMember({ dataDir });
  assert.equal((await member.client.get('color', { ...patient, revision: first.revision })).text(), 'blue');
  // The first bump leads above the clock's revision at any date, so both count.
  for (const bump of [1e14, 3e9]) {
    await member.close();
    await recover(dataDir, `--bump-revision=${bump}`);
    member = await openMember({ dataDir });
    const written = await member.client.put('color', 'green', patient);
    assert.equal(written.revision, revision + bump + 1);
    ({ revision } = written);
  }
  await member.close();
  member = await openMember({ dataDir });
  assert.equal((await member.client.get('color', patient)).revision, revision);
});
