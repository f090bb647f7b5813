/** What a program does with the installed package beside each tool. The variable STORE_MODE has its options of `openMember`. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import timers from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

// Fake timers replace the module's function later.
const sleep = timers.setTimeout;
const patient = { timeoutMs: 120_000 };
const mode = JSON.parse(process.env.STORE_MODE);
const at = (name) => join(process.env.STORE_FOLDER, name);
const problems = [];

/** Every run has a network of its own, so the port is free. */
export const clientUrl = 'http://127.0.0.1:2379';

/**
 * An engine whose thread fails does the work itself, and only warns. Two warnings only measure time: on a busy machine, any
 * request can be slow, and the backup retries a slow upload. `backUp` waits until the backup is complete.
 */
function noteProblem(line) {
  if (!/slow request|and retries: there was no progress for/.test(line)) problems.push(line);
}

const logger = { info: () => undefined, warn: noteProblem, error: noteProblem };
const options = {
  ...mode,
  dataDir: at('data'),
  listenClientUrls: [clientUrl],
  backupUrl: pathToFileURL(at('backup')).href,
  settings: { 'backup-upload-interval': '1s' },
  logger,
};

/**
 * Takes the store over from a killed process, works with it, closes it, and restores a backup. The killed process runs
 * `hostScript`, which must call this function too. `checkTool` runs while the member listens at `clientUrl`.
 */
export async function runScenario(quorate, checkTool, hostScript = process.argv[1]) {
  if (process.env.IS_HOST !== undefined) return hostUntilKilled(quorate);
  const member = await takeOver(quorate, hostScript);
  await readAndWrite(quorate, member);
  await checkTool();
  await backUp(member);
  await handOver(quorate, member);
  // A restore is costly, and the member's own thread is out of the tool's reach.
  if (!mode.thread) await restore(quorate);
  assert.equal(problems.join('\n'), '');
  process.stdout.write('the scenario is complete\n');
}

async function hostUntilKilled({ openMember }) {
  process.on('disconnect', () => process.exit(1));
  const { client } = await openMember(options);
  await client.increment('count', 1, patient);
  process.send('open');
  await once(process, 'disconnect');
}

async function takeOver({ openMember }, hostScript) {
  // Only this process reports its threads.
  const env = { ...process.env, IS_HOST: '1', NODE_DEBUG: '' };
  const host = fork(hostScript, { env });
  const exited = once(host, 'exit');
  assert.equal((await Promise.race([once(host, 'message'), exited]))[0], 'open');
  const guest = mode.shared ? await openMember(options) : null;
  if (guest === null) await assert.rejects(openMember({ dataDir: options.dataDir }), { code: 'locked' });
  else assert.equal((await guest.client.get('count', patient)).text(), '1');
  host.kill('SIGKILL');
  await exited;
  const member = guest ?? (await openMember(options));
  assert.equal(await member.client.increment('count', 1, patient), 2);
  return member;
}

/** The list starts the thread that reads ahead, and the large values the thread of the WAL checkpoints. */
async function readAndWrite({ QuorateClient }, { client }) {
  const { items } = await client.rangePage({ prefix: 'old/' }, { limit: 500, ...patient });
  assert.equal(items.filter((entry) => entry.text().trim() === entry.keyText()).length, 500);
  for (let index = 0; index < 15; index += 1)
    await client.put('large', Buffer.alloc(100_000, index), patient);

  const remote = new QuorateClient({ endpoints: clientUrl, ...patient });
  assert.equal(await remote.increment('count'), 3);
  await remote.close();
}

/** The snapshot starts the thread that encodes records. */
async function backUp(member) {
  await member.saveBackup(at('saved.snapshot'));
  const { revision } = await member.client.put('count', '4', patient);
  const backedUp = async () => Number(/^quorate_backup_revision (\d+)$/m.exec(await member.metrics())[1]);
  while ((await backedUp()) < revision) await sleep(50);
}

/** A second `openMember` counts as a process, and takes over when the first closes. */
async function handOver({ openMember }, first) {
  const guest = mode.shared ? await openMember(options) : null;
  await first.close();
  const second = guest ?? (await openMember(options));
  assert.equal((await second.client.get('count', patient)).text(), '4');
  await second.close();
}

/** One mode restores the saved file, and the other the continuous backup, which has one more write. */
async function restore({ openMember, restoreMember, restoreMemberAt }) {
  const restored = { dataDir: at('restored') };
  if (mode.shared) await restoreMemberAt(restored, { url: options.backupUrl, bumpRevision: 1000 });
  else await restoreMember(restored, { file: at('saved.snapshot'), bumpRevision: 1000 });
  const member = await openMember({ ...restored, logger });
  assert.equal((await member.client.get('count', patient)).text(), mode.shared ? '4' : '3');
  assert.equal(await member.client.count({ prefix: 'old/' }, patient), Number(process.env.OLD_KEYS));
  await member.close();
}
