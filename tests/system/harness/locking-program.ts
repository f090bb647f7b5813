// A program that shares a data directory and takes locks, with this release or an earlier one. It runs the commands of a `SharingProcess`.
import type { EmbeddedMember, Lock } from 'quorate';
import { Release } from './releases.ts';
import { serveCommands } from './sharing-commands.ts';

const patient = { timeoutMs: 240_000 };
const forAnHour = { ttlSeconds: 3_600, ...patient };
let member: EmbeddedMember;
let lock: Lock;

const commands = {
  /** Without `commit`, it uses this release. */
  async open(dataDir: string, commit: string | null) {
    const { openMember } =
      commit === null ? await import('quorate') : await (await Release.of(commit)).library();
    // Without the hold, this release would give a new directory a version that earlier releases cannot open.
    const settings = commit === null ? { 'hold-cluster-version': true } : {};
    member = await openMember({ dataDir, shared: true, settings });
    await member.ready;
  },
  lock: async () =>
    void (lock = await member.client.lock('billing', { ...forAnHour, waitMs: patient.timeoutMs })),
  takesLock: async () => (await member.client.tryLock('billing', forAnHour)) !== null,
  /** Renews the lease of the lock. Resolves to the number of log entries that this has added. */
  async renew() {
    const { client } = member;
    const lastIndex = async () => (await client.status(client.endpoints[0] ?? '', patient)).appliedIndex;
    const [id] = await client.leases(patient);
    const before = await lastIndex();
    await client.renewLease(id ?? 0n, patient);
    return (await lastIndex()) - before;
  },
  /** Rejects if the lock is lost. */
  async useLock() {
    await member.client.put('guarded', 'x', { held: lock.held, ...patient });
    lock.lost.throwIfAborted();
  },
  stepClock(ms: number) {
    const { now } = Date;
    Date.now = () => now() + ms;
  },
};

export type Commands = typeof commands;

serveCommands(commands);
