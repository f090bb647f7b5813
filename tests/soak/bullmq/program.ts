// One process of the soak. It opens a member or connects to the cluster, runs its loads, and obeys a `SharingProcess`.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';
import { type Queue, setDefaultBackendFactory } from 'bullmq';
import { type EmbeddedMember, type OpenMemberOptions, openMember, QuorateClient } from 'quorate';
import { type QuorateBackendFactory, quorateBackend } from 'quorate/bullmq';
import { Release } from '../../system/harness/releases.ts';
import { serveCommands } from '../../system/harness/sharing-commands.ts';
import { Journal, type Role } from '../shared/journal.ts';
import { keepSampling } from '../shared/sampling.ts';
import { AddCalls } from './add-calls.ts';
import { fillBacklog } from './backlog.ts';
import { LargeLoad } from './large-load.ts';
import { countUnfinished, openQueue } from './queues.ts';
import { ProducerLoad } from './producer-load.ts';
import type { Connection } from './redis-trap.ts';
import { type WorkerKind, WorkerLoad } from './worker-load.ts';
import { type QueueName, type SchedulerName, titleOf, workedQueueNames } from './workload.ts';

/** Shorter than most outages, so that calls of producers end with every outcome. */
const producerTimeoutMs = 3_000;

/** `release` is the commit of an earlier release, whose member and backend the process then uses. */
export type Access =
  | { readonly member: OpenMemberOptions; readonly release?: string }
  | { readonly endpoints: readonly string[] };
export type Load = 'producer' | WorkerKind;
type Library = { readonly openMember: typeof openMember; readonly quorateBackend: typeof quorateBackend };

let name: string;
let journal: Journal;
let store: EmbeddedMember | QuorateClient;
let connection: Connection;
let flowBackend: QuorateBackendFactory;
let large: LargeLoad | undefined;
let producer: ProducerLoad | undefined;
let worker: WorkerLoad | undefined;
let sampling: Promise<void> | undefined;
const samplingEnd = new AbortController();
/** Only a process that runs a member gets its log. */
let isHost = false;
/** The queues that the commands have opened. */
const queues = new Map<QueueName, Queue>();

function started<Each>(load: Each | undefined): Each {
  assert.ok(load !== undefined, `${name} does not have this load`);
  return load;
}

function queue(queueName: QueueName): Queue {
  const opened = queues.get(queueName) ?? openQueue(queueName, connection);
  queues.set(queueName, opened);
  return opened;
}

async function libraryOf(access: Access): Promise<Library> {
  if (!('member' in access) || access.release === undefined) return { openMember, quorateBackend };
  const release = await Release.of(access.release);
  return {
    ...(await release.library()),
    ...(await release.import<Pick<Library, 'quorateBackend'>>('adapters', 'bullmq')),
  };
}

const commands = {
  async open(access: Access, directory: string, ownName: string, redis: Connection) {
    [name, journal, connection] = [ownName, new Journal(directory, ownName), redis];
    const library = await libraryOf(access);
    const log = (...parts: unknown[]): void => {
      isHost = true;
      appendFileSync(join(directory, `${name}.log`), `${new Date().toISOString()} ${format(...parts)}\n`);
    };
    if ('member' in access) {
      store = await library.openMember({ ...access.member, logger: { info: log, warn: log, error: log } });
      // The unhandled rejection ends the process, and so fails the run.
      void store.failed.then((error) => Promise.reject(error));
    } else store = new QuorateClient(access);
    const client = store instanceof QuorateClient ? store : store.client;
    setDefaultBackendFactory(library.quorateBackend({ client, timeoutMs: producerTimeoutMs }));
    flowBackend = library.quorateBackend({ client });
  },
  startLoads(loads: readonly Load[], seed: number) {
    const kind = loads.find((load) => load !== 'producer');
    if (kind !== undefined) worker = new WorkerLoad(kind, name, journal, connection);
    if (!loads.includes('producer')) return;
    const adds = new AddCalls(name, journal);
    producer = new ProducerLoad(adds, connection, seed);
    producer.start();
    large = new LargeLoad({ name, journal, adds, connection, flowBackend, seed });
    large.start(titleOf(name) === 'steady');
  },
  fillBacklog: async () => fillBacklog(queue('backlog')),
  isHost: () => isHost,
  steps: (load: Load) => started(load === 'producer' ? producer : worker).steps,
  burst: () => started(producer).burst(),
  hold: async () => started(worker).hold(),
  release: () => started(worker).release(),
  upsertScheduler: async (scheduler: SchedulerName) => started(producer).upsertScheduler(scheduler),
  removeSchedulers: async () => started(producer).removeSchedulers(),
  countUnfinished: async () => countUnfinished(workedQueueNames.map(queue)),
  /** Leaves out `busy`, whose jobs must be gone since their completion. */
  async removeJobs() {
    for (const queueName of workedQueueNames.filter((each) => each !== 'busy'))
      for (const state of ['completed', 'failed'] as const) await queue(queueName).clean(0, 0, state);
    await queue('backlog').drain();
  },
  stopProducer: async () => void (await Promise.all([producer?.stop(), large?.stop()])),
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
    await Promise.all([producer, large, ...queues.values()].map(async (each) => each?.close()));
    await store.close();
    process.channel?.unref();
  },
  exit: () => void setImmediate(() => process.exit(0)),
};

export type ProgramCommands = typeof commands;

serveCommands(commands);
// Node.js does this by default, but a flag or another listener would turn it off.
process.on('unhandledRejection', (cause) => {
  throw new Error(`${name} has an unhandled rejection`, { cause });
});
// A run that is killed cannot end its processes.
process.once('disconnect', () => process.exit(1));
