import { DurableWrites, type DurableWrite } from '@quorate/protocol';
import { type Configuration, type LogIndex, toLogIndex, toTerm } from '@quorate/raft';
import { type FileSystem, WriteAheadLog } from '@quorate/storage';

/** The segments are small, because few writes are pending at a time. */
const segmentMaxBytes = 1024 * 1024;
/** The unneeded prefix of the log is removed when it reaches this size. */
const removalMinBytes = 512 * 1024;

/** The term of all entries: this log is local and has no elections. */
const term = toTerm(1);
const nobody: Configuration = {
  voters: [],
  outgoingVoters: [],
  learners: [],
  learnersNext: [],
  addresses: [],
};

/** Writes that are made durable together, in one entry. */
type Group = { readonly writes: DurableWrite[]; readonly durable: PromiseWithResolvers<void> };

/** The entry of a group on the disk, and how many of its writes are still needed. */
type GroupEntry = { readonly index: LogIndex; readonly bytes: number; needed: number };

/**
 * The writes on this member's disk that are not in the Raft log yet. It has the files and the recovery of the
 * write-ahead log, in a directory of its own.
 *
 * Writes that arrive during a sync are made durable together by the next one.
 */
export class DurabilityLog {
  /** The writes that the log had when it was opened, in their order. */
  readonly recovered: readonly DurableWrite[];
  readonly #log: WriteAheadLog;
  readonly #entries: GroupEntry[] = [];
  /** The entries at the start that are not needed any more, and their bytes. */
  #unneeded = { entries: 0, bytes: 0 };
  readonly #entryOf = new Map<DurableWrite, GroupEntry>();
  /** Writes that were removed before they were on the disk. */
  readonly #removedEarly = new Set<DurableWrite>();
  #next: Group | null = null;
  #isWriting = false;
  #written: Promise<void> = Promise.resolve();

  /** Opens the log in `directory`, which must exist. Rejects with a StorageError. */
  static async open(options: {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly random: { integer(bound: number): number };
  }): Promise<DurabilityLog> {
    return new DurabilityLog(await WriteAheadLog.open({ ...options, segmentMaxBytes }));
  }

  private constructor(log: WriteAheadLog) {
    this.#log = log;
    this.recovered = log.recovered.entries.flatMap((entry) => {
      if (entry.kind !== 'command') return [];
      // The log reuses the memory of its entries.
      const { writes } = DurableWrites.decode(entry.data.slice());
      this.#note(entry.index, entry.data.byteLength, writes);
      return writes;
    });
  }

  /** Resolves when the writes are on the disk. Rejects with a StorageError, after which the log is unusable. */
  async add(writes: readonly DurableWrite[]): Promise<void> {
    this.#next ??= { writes: [], durable: Promise.withResolvers<void>() };
    this.#next.writes.push(...writes);
    const { promise } = this.#next.durable;
    this.#write();
    return promise;
  }

  /** Forgets a write that is in the Raft log and is applied. */
  remove(write: DurableWrite): void {
    const entry = this.#entryOf.get(write);
    if (entry === undefined) {
      this.#removedEarly.add(write);
      return;
    }
    this.#entryOf.delete(write);
    entry.needed -= 1;
    this.#countUnneeded();
    if (this.#unneeded.bytes >= removalMinBytes) this.#write();
  }

  /** Resolves when nothing is being written any more, and closes the files. */
  async close(): Promise<void> {
    while (this.#isWriting) await this.#written;
    // The next start then finds only what is needed. After a failure the log refuses this.
    if (this.#unneeded.entries > 0) await this.#removeUnneeded().catch(() => undefined);
    await this.#log.close();
  }

  #countUnneeded(): void {
    for (;;) {
      const next = this.#entries[this.#unneeded.entries];
      if (next === undefined || next.needed > 0) return;
      this.#unneeded.entries += 1;
      this.#unneeded.bytes += next.bytes;
    }
  }

  #write(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#written = this.#writeAll();
  }

  /** Writes all groups, and removes what is not needed, until there is nothing to do. Never rejects. */
  async #writeAll(): Promise<void> {
    for (;;) {
      // After a failure the log refuses everything, so the next group's append reports the error.
      if (this.#unneeded.bytes >= removalMinBytes) await this.#removeUnneeded().catch(() => undefined);
      const group = this.#next;
      this.#next = null;
      if (group === null) break;
      await this.#append(group.writes).then(group.durable.resolve, group.durable.reject);
    }
    this.#isWriting = false;
  }

  async #removeUnneeded(): Promise<void> {
    const removed = this.#entries.splice(0, this.#unneeded.entries);
    this.#unneeded = { entries: 0, bytes: 0 };
    const { index } = removed.at(-1) as GroupEntry;
    await this.#log.removeThrough(index, { index, term, configuration: nobody });
  }

  async #append(writes: readonly DurableWrite[]): Promise<void> {
    const index = toLogIndex(this.#log.lastIndex + 1);
    const data = DurableWrites.encode({ writes: [...writes] }).finish();
    const hardState = { term, vote: null, commit: this.#log.recovered.hardState.commit };
    await this.#log.append([{ hardState, entries: [{ kind: 'command', term, index, data }], sync: true }]);
    this.#note(index, data.byteLength, writes);
  }

  #note(index: LogIndex, bytes: number, writes: readonly DurableWrite[]): void {
    const needed = writes.filter((write) => !this.#removedEarly.delete(write));
    const entry = { index, bytes, needed: needed.length };
    this.#entries.push(entry);
    for (const write of needed) this.#entryOf.set(write, entry);
    this.#countUnneeded();
  }
}
