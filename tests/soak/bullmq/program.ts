// One process of the soak. It opens a member or connects to the cluster, runs its loads, and obeys a `SharingProcess`.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';
import { setDefaultBackendFactory } from 'bullmq';
import { type EmbeddedMember, type OpenMemberOptions, openMember, QuorateClient } from 'quorate';
import { quorateBackend } from 'quorate/bullmq';
import { serveCommands } from '../../system/harness/sharing-commands.ts';
import { Journal, type Role } from '../shared/journal.ts';
import { keepSampling } from '../shared/sampling.ts';
import { ProducerLoad } from './producer-load.ts';
import { WorkerLoad } from './worker-load.ts';
import type { SchedulerName } from './workload.ts';

/** Shorter than most outages, so that calls of producers end with every outcome. */
const producerTimeoutMs = 3_000;

export type Access = { readonly member: OpenMemberOptions } | { readonly endpoints: readonly string[] };
export type Load = 'producer' | 'worker';

let name: string;
let journal: Journal;
let store: EmbeddedMember | QuorateClient;
let producer: ProducerLoad | undefined;
let worker: WorkerLoad | undefined;
let sampling: Promise<void> | undefined;
const samplingEnd = new AbortController();
/** Only a process that runs a member gets its log. */
let isHost = false;

function started<Each>(load: Each | undefined): Each {
  assert.ok(load !== undefined, `${name} does not have this load`);
  return load;
}

const commands = {
  async open(access: Access, directory: string, ownName: string) {
    [name, journal] = [ownName, new Journal(directory, ownName)];
    const log = (...parts: unknown[]): void => {
      isHost = true;
      appendFileSync(join(directory, `${name}.log`), `${new Date().toISOString()} ${format(...parts)}\n`);
    };
    if ('member' in access) {
      store = await openMember({ ...access.member, logger: { info: log, warn: log, error: log } });
      // The unhandled rejection ends the process, and so fails the run.
      void store.failed.then((error) => Promise.reject(error));
    } else store = new QuorateClient(access);
    const client = store instanceof QuorateClient ? store : store.client;
    setDefaultBackendFactory(quorateBackend({ client, timeoutMs: producerTimeoutMs }));
  },
  startLoads(loads: readonly Load[], seed: number) {
    if (loads.includes('worker')) worker = new WorkerLoad(journal);
    if (loads.includes('producer')) producer = new ProducerLoad(name, journal, seed);
    producer?.start();
  },
  isHost: () => isHost,
  steps: (load: Load) => started(load === 'worker' ? worker : producer).steps,
  burst: () => started(producer).burst(),
  hold: async () => started(worker).hold(),
  release: () => started(worker).release(),
  upsertScheduler: async (scheduler: SchedulerName) => started(producer).upsertScheduler(scheduler),
  removeSchedulers: async () => started(producer).removeSchedulers(),
  countUnfinished: async () => started(producer).countUnfinished(),
  removeFinished: async () => started(producer).removeFinished(),
  stopProducer: async () => producer?.stop(),
  closeWorker: async () => worker?.close(),
  startSampling(role: Role, pauseMs: number) {
    sampling = keepSampling(journal, role, pauseMs, samplingEnd.signal);
  },
  async stopSampling() {
    samplingEnd.abort();
    await sampling;
  },
  /** The producer must have stopped, and the worker must be closed. */
  async close() {
    await producer?.close();
    await store.close();
    process.channel?.unref();
  },
  exit: () => void setImmediate(() => process.exit(0)),
};

export type ProgramCommands = typeof commands;

serveCommands(commands);
// A run that is killed cannot end its processes.
process.once('disconnect', () => process.exit(1));
