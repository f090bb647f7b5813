// A program that opens a shared data directory, and runs the commands of a `SharingProcess`. It also runs as a worker thread.
import { closeSync, cpSync, existsSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parentPort } from 'node:worker_threads';
import { type EmbeddedMember, type OpenMemberOptions, openMember } from 'quorate';
import { Release } from './releases.ts';
import { serveCommands } from './sharing-commands.ts';
import { SharingLoad } from './sharing-load.ts';

const patient = { timeoutMs: 240_000 };
const forAnHour = { ttlSeconds: 3_600, waitMs: patient.timeoutMs, ...patient };
let member: EmbeddedMember;
let load: SharingLoad | null = null;
/** Only a process that runs the member gets its log. */
let isHost = false;
const record = (line: string): void => void (isHost = !line.endsWith(': stopped'));
const warnings: string[] = [];
const descriptors: number[] = [];
let useHoldings: () => Promise<{ terms: number; live: string | undefined }>;

const commands = {
  /** With `commit`, it uses that release. */
  async open(options: OpenMemberOptions, commit?: string) {
    const release = commit === undefined ? null : await Release.of(commit);
    const library = await release?.library();
    member = await (library?.openMember ?? openMember)({
      shared: true,
      logger: { info: record, warn: record, error: record },
      ...options,
    });
  },
  ready: async () => member.ready,
  failed: async () => (await member.failed).message,
  isHost: () => isHost,
  /** From now on, warnings are kept for `warnings`, and not printed. */
  keepWarnings() {
    process.removeAllListeners('warning').on('warning', ({ message }) => warnings.push(message));
  },
  warnings: () => warnings,
  /** Copies the directory, which drops this process's lock, and hides the process as another container would. Blocks until the file `go` exists. */
  copyAndBlock(dataDir: string, copy: string, go: string) {
    cpSync(join(dataDir, 'lock'), join(copy, 'lock'));
    rmSync(join(dataDir, 'lock.pid'), { force: true });
    cpSync(join(dataDir, 'identity.json'), join(copy, 'identity.json'));
    while (!existsSync(go)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  },
  /** Opens files until only `left` descriptors are free. */
  useUpDescriptors(left: number) {
    try {
      for (;;) descriptors.push(openSync(import.meta.filename, 'r'));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EMFILE') throw error;
    }
    for (const descriptor of descriptors.splice(0, left)) closeSync(descriptor);
  },
  freeDescriptors() {
    for (const descriptor of descriptors.splice(0)) closeSync(descriptor);
  },
  get: async (key: string, call = patient) => (await member.client.get(key, call))?.text(),
  put: async (key: string, value: string, call = patient) => void (await member.client.put(key, value, call)),
  increment: async (key: string) => member.client.increment(key, 1, patient),
  lock: async (name: string, options: object = {}) =>
    (await member.client.lock(name, { ...forAnHour, ...options })).fencingToken,
  isFree: async (name: string) => (await member.client.leader(name, patient)) === null,
  addMember: async (url: string) => void (await member.client.addMember([url], patient)),
  concerns: async () => (await member.client.diagnose(member.client.endpoints[0], patient)).concerns,
  raiseVersion: async () => member.client.raiseClusterVersion(patient),
  revokeLease: async (id: bigint) => member.client.revokeLease(id, patient),

  /** Takes a lock and a leadership, and follows the key `live`. */
  async hold(name: string) {
    const { client } = member;
    const lock = await client.lock(`lock/${name}`, forAnHour);
    const live = await client.live('live', patient);
    const leading = Promise.withResolvers<typeof lock.held>();
    let terms = 0;
    const candidacy = await client.lead(
      `leader/${name}`,
      async ({ held, signal }) => {
        terms += 1;
        leading.resolve(held);
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
      },
      { ttlSeconds: 3_600 },
    );
    const leadership = await leading.promise;
    useHoldings = async () => {
      for (const held of [lock.held, leadership]) await client.put('guarded', name, { held, ...patient });
      lock.lost.throwIfAborted();
      return { terms: candidacy.isLeader ? terms : 0, live: live.current?.text() };
    };
  },
  /** Writes under the lock and the leadership of `hold`. */
  useHoldings: async () => useHoldings(),

  async startLoad(name: string) {
    load = await SharingLoad.start(member.client, name);
    return load.leaseId;
  },
  progress: () => load?.progress(),
  stopLoad: async () => load?.stop(),

  closeMember: async () => member.close(),
  /** Nothing but the member could keep the program running afterwards. */
  async close() {
    load?.expectClose();
    await member?.close();
    (parentPort ?? process.channel)?.unref();
  },
  exit: () => void setImmediate(() => process.exit(0)),
};

export type Commands = typeof commands;

serveCommands(commands);
