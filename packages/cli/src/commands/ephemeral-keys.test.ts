// What the commands that bump the revision do with locks, from a real member's data.
import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { openMember, restoreMember } from '@quorate/embedded';
import { runCommand } from '../testing/run-command.ts';

const patient = { timeoutMs: 120_000 };
const revoked = { leases: 1, keys: 1, ttlSeconds: 300 };
let directory = '';
let backup: string[] = [];

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-ephemeral-'));
  const backupUrl = pathToFileURL(join(directory, 'backup')).href;
  const member = await openMember({ dataDir: join(directory, 'old'), backupUrl });
  const { client } = member;
  await client.put('cached', 'value', { ttlSeconds: 200, ...patient });
  const lease = await client.createLease({ ttlSeconds: 300, ...patient });
  const { revision } = await client.put('leader', 'a', { lease: lease.id, ...patient });
  await member.saveBackup(join(directory, 'saved'));
  while (!(Number(/^quorate_backup_revision (\d+)$/m.exec(await member.metrics())?.[1]) >= revision))
    await sleep(50);
  await member.close();
  backup = [backupUrl, `--revision=${revision}`];
});
after(() => rm(directory, { recursive: true }));

async function json(...args: string[]) {
  const { code, stdout, stderr } = await runCommand([...args, '--json'], { directory });
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /waiting/);
  return JSON.parse(stdout);
}

/** Runs a command until it waits, then runs `meanwhile`, and interrupts the command. */
async function interruptWait(args: string[], meanwhile: () => Promise<unknown>) {
  const [controller, waits] = [new AbortController(), Promise.withResolvers<void>()];
  const onErrorOutput = (text: string) => /waiting \d+ s, because .*--no-wait/.test(text) && waits.resolve();
  const ended = runCommand(args, { directory, signal: controller.signal, onErrorOutput });
  await Promise.race([waits.promise, ended.then(({ stderr }) => assert.fail(stderr))]);
  await meanwhile().finally(() => controller.abort());
  return ended;
}

const open = (name: string) => openMember({ dataDir: join(directory, name) });

async function keysIn(name: string): Promise<string[]> {
  await using member = await open(name);
  return await Array.fromAsync(member.client.range({ prefix: '' }, patient), (entry) => entry.keyText());
}

for (const kind of ['snapshot', 'backup']) {
  test(`"${kind} restore" removes a leader key, and leaves nothing if it is interrupted in its wait`, async () => {
    const args = [kind, 'restore', ...(kind === 'backup' ? backup : ['saved']), `--data-dir=${kind}-new`];
    const { stderr } = await interruptWait(args, () =>
      assert.rejects(open(`${kind}-new`), { code: 'locked' }),
    );
    assert.match(stderr, /interrupted; nothing was written/);
    assert.ok(!(await readdir(directory)).includes(`${kind}-new`));
    assert.partialDeepStrictEqual(await json(...args, '--no-wait'), { revoked, keys: 1 });
    assert.deepEqual(await keysIn(`${kind}-new`), ['cached']);
  });
}

test('no member starts on what a restore leaves if it is killed in its wait', async () => {
  const copy = () => cp(join(directory, 'waiting'), join(directory, 'killed'), { recursive: true });
  await interruptWait(['snapshot', 'restore', 'saved', '--data-dir=waiting'], copy);
  await assert.rejects(open('killed'), { code: 'backup-exists', message: /did not finish/ });
});

test('a restore says how many keys it removed, and removes none without a bump', async () => {
  const restore = ['snapshot', 'restore', 'saved'];
  const { stdout } = await runCommand([...restore, '--data-dir=told', '--no-wait'], { directory });
  assert.match(stdout, /The bump removed 1 ephemeral key and revoked 1 short lease, because/);
  const moved = await json(...restore, '--data-dir=moved', '--bump-revision=0');
  assert.deepEqual([moved.keys, moved.revoked], [2, { leases: 0, keys: 0, ttlSeconds: 0 }]);
});

test('hosts that restore the same state get the same cluster id and the same bytes', async () => {
  const members = '--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2';
  const restoreAs = async (name: string) => {
    const own = [`--name=${name}`, `--data-dir=${name}`];
    const { clusterId } = await json('snapshot', 'restore', 'saved', members, ...own, '--no-wait');
    const [file] = await readdir(join(directory, name, 'snapshot'));
    return [clusterId, await readFile(join(directory, name, 'snapshot', file))];
  };
  assert.deepEqual(await restoreAs('a'), await restoreAs('b'));
});

test('a recovery that is interrupted in its wait refuses a start until it is repeated', async () => {
  await cp(join(directory, 'old'), join(directory, 'survivor'), { recursive: true });
  const args = ['recover', '--force-new-cluster', '--yes', '--data-dir=survivor'];
  const { code, stderr } = await interruptWait(args, () => assert.rejects(open('survivor')));
  assert.equal(code, 1);
  assert.match(stderr, /interrupted; run the command again/);
  await assert.rejects(open('survivor'), /the recovery of .* did not finish/);
  assert.deepEqual((await json(...args, '--no-wait')).revoked, revoked);
  assert.deepEqual(await keysIn('survivor'), ['cached']);
});

test("a program's restore waits until its signal aborts, unless it has wait: false", async (context) => {
  const [dataDir, file] = [join(directory, 'program'), join(directory, 'saved')];
  const controller = new AbortController();
  const warn = context.mock.method(process, 'emitWarning', () => controller.abort(new Error('stop')));
  await assert.rejects(restoreMember({ dataDir, signal: controller.signal }, { file }), /stop/);
  await assert.rejects(restoreMember({ dataDir }, { file, wait: 'no' }), /wait must be true or false/);
  await restoreMember({ dataDir }, { file, wait: false });
  const warnings = warn.mock.calls.map((call) => call.arguments[0]).join('\n');
  assert.match(warnings, /^waiting \d+ s.*\n.*\nThe bump removed 1 ephemeral key/);
  assert.deepEqual(await keysIn('program'), ['cached']);
});
