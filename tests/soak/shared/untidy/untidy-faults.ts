/**
 * The faults of the untidy machine. These combinations are left out, because the manual promises nothing for them:
 *
 * - A start of a program while its files are missing.
 * - Deleted sockets while the host copies the directory. Neither the socket nor the lock protects the store then.
 * - A deleted `lock`, or a copy in the place of the directory. Every process then fails, as documented.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { eventually } from '../../../system/harness/eventually.ts';
import { type Ending, endings } from '../loaded-processes.ts';
import { copyDirectory } from './running-files.ts';
import type { Kind, Program, UntidyMachine } from './untidy-machine.ts';

type Faults = Readonly<Record<string, () => Promise<unknown>>>;

const currentScripts: readonly Kind[] = [
  'script',
  'client-script',
  'root-script',
  'root-client-script',
  'root-backup-script',
];
const allScripts: readonly Kind[] = [...currentScripts, 'old-script'];
/** It has its own count, so that `hasRunAll` still waits for the turn of an ordinary round. */
const extraTurn = 'second program hosts an extra turn';

/** Each round has every fault once, in random order. No fault ends the second program, so that it lives as long as the run. */
export class UntidyFaults {
  /** How often each fault has happened. */
  readonly counts: Map<string, number> = new Map();
  readonly #machine: UntidyMachine;
  readonly #random: RandomStream;
  #round: string[] = [];

  readonly #sparingHost: Faults = {
    'guest ends': async () => this.#endGuest(),
    'guest is paused': async () =>
      this.#pause(this.#random.pick([this.#machine.second, await this.#guest()])),
    'host is paused': async () => this.#pause(await this.#machine.lastingHost()),
    'root copies the directory': async () => this.#copy(null),
    'host copies the directory': async () => this.#copy(await this.#machine.lastingHost()),
    'sockets are deleted': async () => this.#deleteSockets(false),
    'package is reinstalled': async () => this.#machine.installation.reinstall(async () => sleep(3_000)),
  };
  readonly #endingHost: Faults = {
    'host is killed': async () => this.#endHost('kill'),
    'host closes or exits': async () => this.#endHost(this.#random.pick(['close', 'exit'])),
    'service is reloaded': async () => this.#reload(),
    'sockets are deleted, and the host ends': async () => this.#deleteSockets(true),
    'host ends during a reinstall': async () => this.#endHostDuringReinstall(),
    'second program hosts': async () => this.#letSecondHost(),
    '2.0.0 hosts': async () => this.#letOldHost(),
    'root hosts': async () => this.#letRootHost(),
    'no process can host': async () => this.#leaveNoHost(),
  };

  constructor(machine: UntidyMachine, seed: number) {
    this.#machine = machine;
    this.#random = seededRandom(seed);
  }

  get hasRunAll(): boolean {
    return Object.keys({ ...this.#sparingHost, ...this.#endingHost }).every((name) => this.counts.has(name));
  }

  /** Adds `count` turns of the second program as the host, before all other faults. */
  addTurnsOfSecond(count: number): void {
    this.#round.push(...Array<string>(count).fill(extraTurn));
  }

  /** Runs the next fault, and resolves to its name when the four lasting programs run again. */
  async next(sparesHost: boolean): Promise<string> {
    const faults = sparesHost ? this.#sparingHost : { ...this.#sparingHost, ...this.#endingHost };
    if (this.#round.length === 0) this.#round = this.#random.shuffled(Object.keys(faults));
    const name = this.#round.pop() ?? '';
    await (name === extraTurn ? this.#letSecondHost() : faults[name]?.());
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    return name;
  }

  /** Resolves to the worker that hosts. It replaces a host of 2.0.0, as an upgrade does. */
  async letServiceHost(): Promise<Program> {
    const machine = this.#machine;
    const host = await machine.lastingHost();
    if (host.kind === 'service') return host;
    await machine.end(host, this.#random.pick(endings));
    const worker = await machine.awaitHost('service');
    await this.#launchOld();
    return worker;
  }

  async #launchOld(): Promise<void> {
    await this.#machine.launch(this.#random.pick(['old-service', 'old-second']));
  }

  /** Starts the workers and the process of 2.0.0 that are missing. */
  async #restart(): Promise<void> {
    const machine = this.#machine;
    while (machine.workers.length < 2) await machine.launch('service');
    if (![...machine.running].some(({ kind }) => kind === 'old-service' || kind === 'old-second'))
      await this.#launchOld();
  }

  /** Runs `fault` while a script starts, so that the script opens the directory just before, during or just after it. */
  async #besideScript(kinds: readonly Kind[], fault: () => Promise<unknown>): Promise<void> {
    const [kind, how] = [this.#random.pick(kinds), this.#random.pick(endings)];
    await Promise.all([this.#machine.runScript(kind, how), sleep(this.#random.integer(1_000)).then(fault)]);
  }

  async #guest(): Promise<Program> {
    const { workers, old } = this.#machine;
    const host = await this.#machine.lastingHost();
    return this.#random.pick([...workers, old].filter((each) => each !== host));
  }

  async #endGuest(): Promise<void> {
    const [guest, how] = [await this.#guest(), this.#random.pick(endings)];
    await this.#besideScript(allScripts, async () => this.#machine.end(guest, how));
    await this.#restart();
  }

  /** Some pauses outlast the TTLs of the locks. `openMember` waits for a paused host for about 10 s. */
  async #pause({ process }: Program): Promise<void> {
    const pauseMs = this.#random.between(1_000, 6_000);
    await this.#besideScript(allScripts, async () => process.whilePaused(async () => sleep(pauseMs)));
  }

  /** Null stands for this process. The copies go on while the script opens the directory, because a host takes its lock again. */
  async #copy(copier: Program | null): Promise<void> {
    const { dataDir, directory } = this.#machine;
    const copy = join(directory, 'copy');
    await this.#besideScript(currentScripts, async () => {
      for (let count = 0; count < 5; count += 1, await sleep(200)) {
        if (copier === null) copyDirectory(dataDir, copy);
        else await copier.process.call('copyDirectory', dataDir, copy);
      }
    });
  }

  async #deleteSockets(endsHost: boolean): Promise<void> {
    const machine = this.#machine;
    const [host, sockets] = [await this.letServiceHost(), join(machine.dataDir, 'sockets')];
    const [how, delayMs] = [this.#random.pick(endings), this.#random.integer(1_200)];
    await this.#besideScript(allScripts, async () => {
      await rm(sockets, { recursive: true });
      if (endsHost) await sleep(delayMs).then(async () => machine.end(host, how));
    });
    await eventually('the sockets are back', () => assert.ok(existsSync(join(sockets, 'host.sock'))));
    await this.#restart();
  }

  async #endHost(how: Ending): Promise<void> {
    const machine = this.#machine;
    const host = await machine.lastingHost();
    const withoutOld = this.#random.chance(0.5);
    await this.#besideScript(allScripts, async () =>
      withoutOld ? this.#endHostWithoutOld(host, how) : machine.end(host, how),
    );
    await this.#restart();
  }

  /** Pauses the process of 2.0.0 until another process has taken over. */
  async #endHostWithoutOld(host: Program, how: Ending): Promise<void> {
    const machine = this.#machine;
    if (host === machine.old) return machine.end(host, how);
    await machine.old.process.whilePaused(async () => {
      await machine.end(host, how);
      await machine.awaitHost('service', 'second', ...allScripts);
    });
  }

  /** Like PM2, it closes each worker when its replacement runs. */
  async #reload(): Promise<void> {
    const machine = this.#machine;
    await this.#besideScript(allScripts, async () => {
      for (const worker of machine.workers) {
        await machine.launch('service');
        await machine.end(worker, 'close');
      }
    });
  }

  async #endHostDuringReinstall(): Promise<void> {
    const machine = this.#machine;
    const host = await machine.lastingHost();
    await machine.installation.reinstall(async () => {
      await this.#endHostWithoutOld(host, this.#random.pick(endings));
      await machine.awaitProgress(machine.running, ['writes']);
    });
    await this.#restart();
  }

  /** The gaps are so short that a process may end in the middle of its takeover. */
  async #endAll(programs: readonly Program[]): Promise<void> {
    for (const program of this.#random.shuffled(programs)) {
      await this.#machine.end(program, this.#random.pick(endings));
      await sleep(this.#random.integer(400));
    }
  }

  /** The backup lacks the writes of this time until the service has got its handover. */
  async #letSecondHost(): Promise<void> {
    const machine = this.#machine;
    await this.#endAll([...machine.workers, machine.old]);
    await machine.awaitProgress([await machine.awaitHost('second')], ['writes', 'holdings']);
    await this.#besideScript(allScripts, async () => this.#restart());
  }

  async #letOldHost(): Promise<void> {
    const machine = this.#machine;
    await this.#whileSecondIsPaused(async () => {
      await this.#endAll(machine.workers);
      await machine.awaitHost(machine.old.kind);
    });
    await this.#restart();
  }

  /** The service starts beside root, and must be able to use all that root has created. */
  async #letRootHost(): Promise<void> {
    const machine = this.#machine;
    const kind = this.#random.pick(['root-script', 'root-backup-script'] as const);
    await this.#whileSecondIsPaused(async () => {
      await this.#endAll([...machine.workers, machine.old]);
      await machine.launch(kind);
    });
    const script = await machine.awaitHost(kind);
    await machine.awaitProgress([script], ['writes', 'holdings']);
    await this.#restart();
    await machine.end(script, this.#random.pick(endings));
  }

  /** Only a script that may not host runs, until it has had a write refused. */
  async #leaveNoHost(): Promise<void> {
    const machine = this.#machine;
    const script = await machine.launch(this.#random.pick(['client-script', 'root-client-script']));
    await this.#whileSecondIsPaused(async () => {
      await this.#endAll([...machine.workers, machine.old]);
      await machine.awaitProgress([script], ['refusals']);
    });
    await this.#restart();
    await machine.end(script, this.#random.pick(endings));
  }

  /** It is a guest between two faults, so the pause only keeps it from taking over. */
  async #whileSecondIsPaused(work: () => Promise<void>): Promise<void> {
    await this.#machine.second.process.whilePaused(work);
  }
}
