// A program that opens a shared data directory, and runs the commands of a `SharingProcess`. It also runs as a worker thread.
import { parentPort } from 'node:worker_threads';
import { type EmbeddedMember, type OpenMemberOptions, openMember } from 'quorate';
import { serveCommands } from './sharing-commands.ts';
import { SharingLoad } from './sharing-load.ts';

const patient = { timeoutMs: 240_000 };
const forAnHour = { ttlSeconds: 3_600, waitMs: patient.timeoutMs, ...patient };
let member: EmbeddedMember;
let load: SharingLoad | null = null;
/** Only a process that runs the member gets its log. */
let hasLogged = false;
const record = (): void => void (hasLogged = true);
let useHoldings: () => Promise<{ terms: number; live: string | undefined }>;

const commands = {
  async open(options: OpenMemberOptions) {
    member = await openMember({
      shared: true,
      logger: { info: record, warn: record, error: record },
      ...options,
    });
  },
  ready: async () => member.ready,
  failed: async () => (await member.failed).message,
  isHost: () => hasLogged,
  get: async (key: string, call = patient) => (await member.client.get(key, call))?.text(),
  put: async (key: string, value: string, call = patient) => void (await member.client.put(key, value, call)),
  increment: async (key: string) => member.client.increment(key, 1, patient),
  lock: async (name: string, options: object = {}) =>
    (await member.client.lock(name, { ...forAnHour, ...options })).fencingToken,
  isFree: async (name: string) => (await member.client.leader(name, patient)) === null,
  addMember: async (url: string) => void (await member.client.addMember([url], patient)),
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
