/**
 * Kills and pauses the processes of shared directories at random, while `SharingLoad` checks every result in each of them.
 * The processes have different options, some have `thread`, and hosts copy their directory. QUORATE_SHARED_SEED chooses other faults.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { createSecretFile } from '@quorate/certificates/secret';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { type OpenMemberOptions, restoreMemberAt } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import type { Progress } from './harness/sharing-load.ts';
import { hostOf, type SharingProcess, SharingProcesses } from './harness/sharing-process.ts';

const skip = process.platform === 'win32' && 'pauses processes by signals';
const seed = Number(process.env['QUORATE_SHARED_SEED'] ?? 1);
/** Each round has every fault once, in random order. */
const rounds = process.env['QUORATE_TEST_SHORT'] === undefined ? 4 : 1;
const endings = ['kill', 'close', 'exit'] as const;
const metrics = { 'listen-metrics-urls': 'http://127.0.0.1:0' };
/** The warnings that processes with different options get. */
const expectedWarning = /has no effect, because the host of the shared directory|the backup has stopped/;

type MemberOptions = Partial<OpenMemberOptions>;
type Worker = { name: string; member: MemberOptions; process: SharingProcess; leaseId: bigint };

test('the processes of one member lose and repeat nothing through kills and pauses', { skip }, async () => {
  await using processes = await SharingProcesses.create();
  await new FaultRun(processes, [{}]).run(3);
});

test('three members with two workers each lose and repeat nothing either', { skip }, async () => {
  await using processes = await SharingProcesses.create();
  const clusterSecret = join(processes.directory, 'cluster.secret');
  await createSecretFile(clusterSecret);
  const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const members = ['a', 'b', 'c'].map((name) => ({
    dataDir: join(processes.directory, name),
    name,
    members: { a, b, c },
    clusterSecret,
  }));
  await new FaultRun(processes, members).run(2);
});

class FaultRun {
  readonly #processes: SharingProcesses;
  readonly #members: readonly MemberOptions[];
  readonly #random: RandomStream = seededRandom(seed);
  readonly #running = new Set<Worker>();
  /** For every worker that has ever run, what it has last reported. */
  readonly #reported = new Map<string, Progress>();
  #startCount = 0;

  constructor(processes: SharingProcesses, members: readonly MemberOptions[]) {
    this.#processes = processes;
    this.#members = members;
  }

  async run(workersPerMember: number): Promise<void> {
    const slots = this.#members.flatMap((member) => Array.from({ length: workersPerMember }, () => member));
    await Promise.all(slots.map(async (member) => this.#start(member)));
    const faults: ((host: Worker, guest: Worker) => Promise<void>)[] = [
      ...endings.map((how) => async (host: Worker) => this.#replace([host], how)),
      async (_, guest) => this.#replace([guest], this.#random.pick(endings)),
      // The second one may be killed in the middle of its takeover.
      async (host, guest) => this.#replace([host, guest], 'kill'),
      async (host) => this.#pauseHost(host),
      async (host, guest) => this.#takeOverDuringPause(host, guest),
      async (host, guest) => this.#startDuringCopy(host, guest),
    ];
    for (let round = 0; round < rounds; round += 1) {
      for (const fault of this.#random.shuffled(faults)) {
        await this.#awaitProgress([...this.#running], ['increments', 'transactions', 'locks', 'revision']);
        const member = this.#random.pick(this.#members);
        const workers = [...this.#running].filter((worker) => worker.member === member);
        const process = await hostOf(workers.map((worker) => worker.process));
        const host = workers.find((worker) => worker.process === process);
        assert.ok(host !== undefined);
        await fault(host, this.#random.pick(workers.filter((worker) => worker !== host)));
      }
    }
    await this.#awaitProgress([...this.#running], ['increments', 'transactions', 'locks', 'revision']);
    // Whoever hosts now, a process with all capabilities must get the backup going.
    for (const member of this.#members) await this.#start(member, this.#service());
    await this.#stopLoad();
    await this.#checkStore(this.#random.pick([...this.#running]).process);
    await this.#checkStore(await this.#restore());
    await Promise.all([...this.#running].map(async ({ process }) => this.#end(process, 'close')));
  }

  #service(): MemberOptions {
    const backupUrl = pathToFileURL(join(this.#processes.directory, 'backup')).href;
    return { backupUrl, engine: 'sqlite', settings: { ...metrics, 'backup-upload-interval': '1s' } };
  }

  #drawOptions(): MemberOptions {
    return this.#random.pick<MemberOptions>([
      this.#service(),
      {},
      { engine: 'segments' },
      { settings: metrics },
    ]);
  }

  async #start(member: MemberOptions, options = this.#drawOptions()): Promise<Worker> {
    return this.#open(await this.#load(), member, options);
  }

  async #load(): Promise<SharingProcess> {
    const process = this.#processes.start();
    await process.call('keepWarnings');
    return process;
  }

  async #open(process: SharingProcess, member: MemberOptions, options: MemberOptions): Promise<Worker> {
    const name = String((this.#startCount += 1));
    const thread = this.#random.pick([true, false]);
    await process.call('open', { dataDir: this.#processes.dataDir, ...member, ...options, thread });
    await process.call('ready');
    const worker = { name, member, process, leaseId: await process.call('startLoad', name) };
    this.#running.add(worker);
    return worker;
  }

  async #replace(victims: readonly Worker[], how: (typeof endings)[number]): Promise<void> {
    for (const victim of victims) {
      await sleep(this.#random.integer(150));
      this.#running.delete(victim);
      await this.#end(victim.process, how);
    }
    for (const { member, leaseId } of victims) {
      const { process } = await this.#start(member);
      await process.call('revokeLease', leaseId);
    }
  }

  async #end(process: SharingProcess, how: (typeof endings)[number]): Promise<void> {
    for (const warning of await process.call('warnings')) assert.match(warning, expectedWarning);
    await process.end(how);
  }

  /** The new process finds the lock free. It replaces `guest` afterwards. */
  async #startDuringCopy(host: Worker, guest: Worker): Promise<void> {
    const copy = join(this.#processes.directory, `copy-${this.#startCount}`);
    const [go, process] = [`${copy}.go`, await this.#load()];
    const copying = host.process.call(
      'copyAndBlock',
      host.member.dataDir ?? this.#processes.dataDir,
      copy,
      go,
    );
    await eventually('the host has copied', () => assert.ok(existsSync(join(copy, 'identity.json'))));
    const opening = this.#open(process, host.member, this.#drawOptions());
    await sleep(500);
    await writeFile(go, '');
    await Promise.all([copying, opening]);
    this.#running.delete(guest);
    await this.#end(guest.process, 'kill');
    await process.call('revokeLease', guest.leaseId);
  }

  /** Opens a restore of the backup, once that has the revision of the last write. */
  async #restore(): Promise<SharingProcess> {
    const revision = Math.max(...[...this.#reported.values()].map((progress) => progress.revision));
    const dataDir = join(this.#processes.directory, 'restored');
    await eventually(`the backup has revision ${revision}, with the seed ${seed}`, async () => {
      await rm(dataDir, { recursive: true, force: true });
      await restoreMemberAt(
        { dataDir },
        { url: this.#service().backupUrl ?? '', revision, bumpRevision: 1_000_000 },
      );
    });
    return this.#processes.open({ dataDir });
  }

  async #pauseHost(host: Worker): Promise<void> {
    host.process.signal('SIGSTOP');
    await sleep(this.#random.integer(1_500));
    // The lock may belong to a process that waits for the paused one.
    const unaffected = [...this.#running].filter(({ member }) => member !== host.member);
    await this.#awaitProgress(unaffected, ['increments', 'revision']);
    host.process.signal('SIGCONT');
  }

  /** The guest wakes up with requests under way to a host that has long been replaced. */
  async #takeOverDuringPause(host: Worker, guest: Worker): Promise<void> {
    guest.process.signal('SIGSTOP');
    await this.#replace([host], this.#random.pick(endings));
    const others = [...this.#running].filter((worker) => worker !== guest);
    await this.#awaitProgress(others, ['increments', 'revision']);
    guest.process.signal('SIGCONT');
  }

  async #progressOf({ name, process }: Worker): Promise<Progress> {
    const progress = await process.call('progress');
    assert.ok(progress !== undefined);
    this.#reported.set(name, progress);
    return progress;
  }

  async #awaitProgress(workers: readonly Worker[], kinds: readonly (keyof Progress)[]): Promise<void> {
    const awaitOne = async (worker: Worker): Promise<void> => {
      const before = await this.#progressOf(worker);
      await eventually(`worker ${worker.name} gets on, with the seed ${seed}`, async () => {
        const now = await this.#progressOf(worker);
        for (const kind of kinds) assert.ok(now[kind] > before[kind], `${kind} stays at ${now[kind]}`);
      });
    };
    await Promise.all(workers.map(awaitOne));
  }

  async #stopLoad(): Promise<void> {
    const workers = [...this.#running];
    await Promise.all(workers.map(async ({ process }) => process.call('stopLoad')));
    await eventually('all watches have reached the same revision', async () => {
      const reports = await Promise.all(workers.map(async (worker) => this.#progressOf(worker)));
      assert.equal(new Set(reports.map(({ revision }) => revision)).size, 1);
    });
  }

  async #checkStore(process: SharingProcess): Promise<void> {
    const workers = [...this.#running];
    const read = async (key: string) => Number.parseInt((await process.call('get', key)) ?? '0', 10);
    let total = 0;
    for (let number = 1; number <= this.#startCount; number += 1) {
      const name = String(number);
      for (const kind of ['increments', 'transactions'] as const) {
        const [stored, reported = 0] = [await read(`${kind}/${name}`), this.#reported.get(name)?.[kind]];
        // A worker that has ended may have done more after its last report.
        if (workers.some((worker) => worker.name === name)) assert.equal(stored, reported);
        else assert.ok(stored >= reported, `${kind}/${name} is ${stored}, but was ${reported}`);
        if (kind === 'transactions') total += stored;
      }
    }
    assert.equal(await read('total'), total);
    const locks = [...this.#reported.values()].reduce((sum, progress) => sum + progress.locks, 0);
    assert.ok((await read('guarded')) >= locks);
  }
}
