import type { EmbeddedMember } from 'quorate';
import { type Progress as SharingProgress, SharingLoad } from '../../system/harness/sharing-load.ts';
import type { Journal, Role } from './journal.ts';
import { JournaledLoad, type Steps } from './journaled-load.ts';
import { keepSampling } from './sampling.ts';

const sharingPauseMs = 3_000;

export type Progress = SharingProgress & Steps;

/** What a program has once it has opened the directory. */
export type Opened = { readonly member: EmbeddedMember; readonly journal: Journal; role(): Role };

/** The commands that the programs of both soaks have. */
export type LoadCommands = {
  /** Resolves to the lease that the soak must revoke when this process has ended. */
  startLoad(name: string, seed: number): Promise<bigint>;
  progress(): Progress;
  stopLoad(): Promise<void>;
  startSampling(role: Role, pauseMs: number): void;
  stopSampling(): Promise<void>;
  /** Nothing but the member could keep the program running afterwards. */
  close(): Promise<void>;
  exit(): void;
};

export function loadCommands(opened: () => Opened): LoadCommands {
  let sharing: SharingLoad;
  let journaled: JournaledLoad;
  let sampling: Promise<void>;
  const samplingEnd = new AbortController();
  return {
    async startLoad(name, seed) {
      const { member, journal } = opened();
      // The unhandled rejection ends the process, and so fails the run.
      void member.failed.then((error) => Promise.reject(error));
      await member.ready;
      sharing = await SharingLoad.start(member.client, name, sharingPauseMs);
      journaled = new JournaledLoad(member.client, name, journal, seed);
      journaled.start(() => opened().role());
      return sharing.leaseId;
    },
    progress: () => ({ ...sharing.progress(), ...journaled.steps }),
    stopLoad: async () => void (await Promise.all([sharing.stop(), journaled.stop()])),
    startSampling(role, pauseMs) {
      sampling = keepSampling(opened().journal, role, pauseMs, samplingEnd.signal);
    },
    async stopSampling() {
      samplingEnd.abort();
      await sampling;
    },
    async close() {
      sharing.expectClose();
      journaled.expectClose();
      await opened().member.close();
      process.channel?.unref();
    },
    exit: () => void setImmediate(() => process.exit(0)),
  };
}
