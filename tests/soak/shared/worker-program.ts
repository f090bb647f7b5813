// One of the six processes. It opens a shared directory, runs both loads, and obeys a `SharingProcess`.
import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { type EmbeddedMember, type OpenMemberOptions, openMember } from 'quorate';
import { serveCommands } from '../../system/harness/sharing-commands.ts';
import { SharingLoad } from '../../system/harness/sharing-load.ts';
import { Journal, type Role } from './journal.ts';
import { JournaledLoad } from './journaled-load.ts';

const sharingPauseMs = 3_000;
const mebibyte = 2 ** 20;

let member: EmbeddedMember;
let journal: Journal;
let sharing: SharingLoad;
let journaled: JournaledLoad;
let sampler: NodeJS.Timeout;
/** Only a process that runs the member gets its log. */
let role: Role = 'guest';

const commands = {
  async open(options: OpenMemberOptions, directory: string, name: string) {
    const log = (...parts: unknown[]): void => {
      role = 'host';
      appendFileSync(join(directory, `${name}.log`), `${new Date().toISOString()} ${format(...parts)}\n`);
    };
    journal = new Journal(directory, name);
    member = await openMember({ ...options, shared: true, logger: { info: log, warn: log, error: log } });
    // The unhandled rejection ends the process, and so fails the run.
    void member.failed.then((error) => Promise.reject(error));
  },
  isHost: () => role === 'host',

  /** Resolves to the lease that the soak must revoke when this process has ended. */
  async startLoad(name: string, seed: number) {
    await member.ready;
    sharing = await SharingLoad.start(member.client, name, sharingPauseMs);
    journaled = new JournaledLoad(member.client, name, journal, seed);
    journaled.start(() => role);
    return sharing.leaseId;
  },
  progress: () => ({ ...sharing.progress(), ...journaled.steps }),
  stopLoad: async () => void (await Promise.all([sharing.stop(), journaled.stop()])),

  startSampling(pauseMs: number) {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc') as () => void;
    const sample = (): void => {
      // The memory of dead buffers is freed in the background, and the second collection waits for that.
      collectGarbage();
      collectGarbage();
      const { heapUsed, external, rss } = process.memoryUsage();
      journal.append({
        type: 'sample',
        role,
        seconds: process.uptime(),
        heap: heapUsed / mebibyte,
        external: external / mebibyte,
        resident: rss / mebibyte,
        descriptors: readdirSync('/proc/self/fd').length,
      });
      // The pause begins now, so that collections leave time for the member on a slow machine.
      sampler = setTimeout(sample, pauseMs);
    };
    sample();
  },
  stopSampling: () => clearTimeout(sampler),

  /** Nothing but the member could keep the program running afterwards. */
  async close() {
    sharing.expectClose();
    journaled.expectClose();
    await member.close();
    process.channel?.unref();
  },
  exit: () => void setImmediate(() => process.exit(0)),
};

export type WorkerCommands = typeof commands;

serveCommands(commands);
