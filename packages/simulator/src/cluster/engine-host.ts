import {
  type Engine,
  type EngineBatch,
  EngineError,
  type EngineView,
  type IndexFile,
  MemoryEngine,
  MemoryIndexFile,
  type PositionedRecord,
  type StoredRecord,
} from '@quorate/kv';
import { SegmentEngine } from '@quorate/kv/segments';
import { DyingThread } from '@quorate/kv/testing';
import type { RandomStream } from '@quorate/raft/testing';
import type { MemoryFileSystem } from '@quorate/storage/testing';
import type { Life } from '../host/life.ts';
import { simulatedEngineFiles } from './simulated-engine-files.ts';

/** The one file in an engine's directory that represents all its files. */
const engineFile = 'engine';
const threadChunksBound = 8;
/** With null, the engine declines. */
const readAheadDelaysUs = [null, null, 100, 2_000, 20_000];

/** The engine of a host, and how it behaves when a process ends. */
export type EngineMedium = {
  /** Opens the engine. It must be empty for each new `generation`. */
  readonly open: (generation: number) => Engine;
  /** False if the data ends with the process. */
  readonly isPersistent: boolean;
  /**
   * True if each process opens the engine again. This requires an engine that is closed when `close` returns, because a
   * simulation cannot wait for real I/O. Other engines stay open, and the next process continues with their data.
   */
  readonly reopens: boolean;
  /** True for the engine `segments`. Each process opens it on the simulated disk, which decides what a power loss keeps. */
  readonly isOnDisk?: boolean;
};

/**
 * The engine of a host. It remains when a process ends.
 *
 * It simulates the contract of `Engine` in units of commits. If a process dies, no commit is lost. A power loss removes
 * some of the latest commits since the last `sync`. For that the host keeps a list of the commits, and replays the
 * remaining ones into an empty engine. This is correct for the real engines, too. It does not simulate damaged pages in
 * their files.
 */
export class EngineHost {
  readonly #medium: EngineMedium;
  readonly #random: RandomStream;
  #engine: Engine | null = null;
  #generation = 0;
  #commits: EngineBatch[] = [];
  #syncedCommits = 0;
  readonly #closing: Promise<void>[] = [];
  /** The index file, which is beside the engine, and which no sync protects. */
  #indexFile = new MemoryIndexFile();
  /** How many of the next commits fail. */
  failingCommits = 0;
  #isDamaged = false;

  constructor(medium: EngineMedium, random: RandomStream) {
    this.#medium = medium;
    this.#random = random;
  }

  /** Whether the engine's data can no longer be read. */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  /** Damages the engine's data. Returns false if the data ends with the process anyway. */
  damage(): boolean {
    this.#isDamaged = this.#medium.isPersistent;
    return this.#isDamaged;
  }

  /**
   * Opens the engine in this directory for a process of the host. If the file that represents the engine's files is
   * missing, the engine starts empty. Rejects with an EngineError if the file cannot be written.
   */
  async openIn(fileSystem: MemoryFileSystem, directory: string, life: Life): Promise<Engine> {
    try {
      if (!(await fileSystem.list(directory)).includes(engineFile)) {
        const file = await fileSystem.open(`${directory}/${engineFile}`, 'create');
        await file.close();
        await fileSystem.syncDirectory(directory);
        this.#renew();
      }
    } catch (error) {
      throw new EngineError('failed', `the simulated engine cannot be opened: ${String(error)}`);
    }
    if (!this.isOnDisk) return this.open(life);
    const files = simulatedEngineFiles(fileSystem, directory);
    const engine = SegmentEngine.openOn(files, null, this.#random.pick([512, 4096, 65_536]));
    await engine.sync();
    this.#indexFile.close();
    return new HostedEngine(this, engine, life, new HostedIndexFile(this.#indexFile, life));
  }

  get isOnDisk(): boolean {
    return this.#medium.isOnDisk === true;
  }

  /** Opens the engine for a process of the host. */
  open(life: Life): Engine {
    this.#engine ??= this.#medium.open(this.#generation);
    // Other processes have the file, too. What they did not finish is lost.
    this.#indexFile.close();
    const indexFile = this.#medium.isPersistent ? new HostedIndexFile(this.#indexFile, life) : null;
    return new HostedEngine(this, this.#engine, life, indexFile);
  }

  /** Handles the end of the process. Its commits remain, unless the engine keeps its data only in memory. */
  processDied(): void {
    if (!this.#medium.isPersistent) {
      this.#retire();
      this.#generation += 1;
    } else if (this.#medium.reopens) {
      this.#retire();
    }
  }

  /** Simulates a power loss, after `processDied`. Returns the number of lost commits. */
  losePower(): number {
    this.#damageIndexFile();
    const losable = this.#commits.length - this.#syncedCommits;
    if (losable === 0) {
      return 0;
    }
    const lost = this.#random.pick([0, 1, this.#random.integer(losable + 1), losable]);
    if (lost > 0) {
      this.#commits.length -= lost;
      this.#retire();
      this.#generation += 1;
      this.#engine = this.#medium.open(this.#generation);
      for (const batch of this.#commits) {
        this.#engine.commit(batch);
      }
    }
    return lost;
  }

  /** Takes the commits of another host's engine, as a copy of its disk has them. The engine must not have been opened. */
  copyFrom(original: EngineHost): void {
    this.#commits = [...original.#commits];
    this.#syncedCommits = this.#commits.length;
    this.#engine = this.#medium.open(this.#generation);
    for (const batch of this.#commits) this.#engine.commit(batch);
  }

  /** Cuts the index file off, or flips a bit. The length of its content decides, so that no random number is used. */
  #damageIndexFile(): void {
    const { content } = this.#indexFile;
    const last = content.at(-1);
    if (last === undefined) return;
    if (last.length % 3 === 0) content.pop();
    if (last.length % 3 === 1) last[last.length >>> 1] = (last[last.length >>> 1] ?? 0) ^ 1;
  }

  /** Closes the engine at the end of the run. */
  async close(): Promise<void> {
    this.#retire();
    await Promise.all(this.#closing);
  }

  /** Throws an EngineError if the engine is damaged. */
  check(): void {
    if (this.#isDamaged) throw new EngineError('damaged', 'the simulated engine is damaged');
  }

  recordCommit(batch: EngineBatch): void {
    this.check();
    if (this.failingCommits > 0) {
      this.failingCommits -= 1;
      throw new EngineError('failed', 'the simulated disk failed under the engine');
    }
    if (this.#medium.isPersistent && !this.isOnDisk) {
      this.#commits.push(batch);
    }
  }

  recordSync(): void {
    this.#syncedCommits = this.#commits.length;
  }

  #renew(): void {
    this.#retire();
    this.#generation += 1;
    this.#commits = [];
    this.#syncedCommits = 0;
    this.#indexFile = new MemoryIndexFile();
    this.#isDamaged = false;
  }

  #retire(): void {
    if (this.#engine !== null) {
      this.#closing.push(this.#engine.close());
      this.#engine = null;
    }
  }
}

/** An engine whose data ends with the process, and is rebuilt from the log at each start. */
export function volatileMedium(): EngineMedium {
  return { open: () => new MemoryEngine(), isPersistent: false, reopens: false };
}

/** An engine in memory that keeps its commits like a real engine. */
export function durableMemoryMedium(): EngineMedium {
  return { open: () => new MemoryEngine(), isPersistent: true, reopens: false };
}

/** The engine `segments`. */
export function diskMedium(): EngineMedium {
  return { ...durableMemoryMedium(), isOnDisk: true };
}

/** The engine as one process uses it. After the end of the process its calls have no effect. */
class HostedEngine implements Engine {
  readonly isPersistent: boolean;
  readonly upkeep = 'done';
  readonly indexFile: IndexFile | null;
  readonly #host: EngineHost;
  readonly #inner: Engine;
  readonly #life: Life;

  constructor(host: EngineHost, inner: Engine, life: Life, indexFile: IndexFile | null) {
    this.#host = host;
    this.#inner = inner;
    this.#life = life;
    this.isPersistent = indexFile !== null;
    this.indexFile = indexFile;
  }

  commit(batch: EngineBatch): void {
    if (this.#life.alive) {
      this.#host.recordCommit(batch);
      this.#inner.commit(batch);
    }
  }

  read(position: number): StoredRecord | null {
    this.#host.check();
    return this.#inner.read(position);
  }

  valueBytes(position: number): number | null {
    this.#host.check();
    return this.#inner.valueBytes(position);
  }

  readFrom(position: number, maxRecords: number): readonly PositionedRecord[] {
    this.#host.check();
    return this.#inner.readFrom(position, maxRecords);
  }

  /** Reads whatever the engine has a while later. The positions decide when, so that no random number is used. */
  readAhead(positions: readonly number[], maxBytes: number): Promise<readonly PositionedRecord[]> | null {
    const sum = positions.reduce((total, position) => total + position, 0);
    const delayUs = readAheadDelaysUs[sum % readAheadDelaysUs.length] ?? null;
    if (delayUs === null || this.#host.isOnDisk) return null;
    const read = (): PositionedRecord[] => {
      let bytes = 0;
      return positions.flatMap((position) => {
        const record = this.#inner.read(position);
        if (record === null) return [];
        bytes += record.header.length + record.value.length;
        return bytes <= maxBytes ? [{ ...record, position }] : [];
      });
    };
    return new Promise((resolve) => this.#life.after(delayUs, () => resolve(read())));
  }

  /** The thread for a snapshot dies after a few chunks. The entry decides when, so that no random number is used. */
  openView(): EngineView {
    const view = this.#inner.openView();
    if (this.#host.isOnDisk) return view;
    view.encodeInThread = ({ appliedIndex }) => new DyingThread(view, appliedIndex % threadChunksBound);
    return view;
  }

  /** Does not wait for a real disk, which would take all of the simulated time. */
  async sync(): Promise<void> {
    if (this.#life.alive) this.#host.recordSync();
    await (this.#host.isOnDisk ? this.#inner.sync() : Promise.resolve());
  }

  async defragment(pause: () => Promise<void>): Promise<void> {
    if (this.#host.isOnDisk) await this.#inner.defragment?.(pause);
  }

  size(): { readonly totalBytes: number; readonly inUseBytes: number } {
    return this.#inner.size();
  }

  get isShrinkOverdue(): boolean {
    return this.#inner.isShrinkOverdue === true;
  }

  shrink(): boolean {
    return this.#life.alive && this.#inner.shrink();
  }

  /** The host closes the other engines when the process has ended. */
  async close(): Promise<void> {
    await (this.#host.isOnDisk ? this.#inner.close() : Promise.resolve());
  }
}

/** The index file as one process uses it. After the end of the process its calls have no effect. */
class HostedIndexFile implements IndexFile {
  readonly #inner: IndexFile;
  readonly #life: Life;

  constructor(inner: IndexFile, life: Life) {
    this.#inner = inner;
    this.#life = life;
  }

  begin(): void {
    if (this.#life.alive) this.#inner.begin();
  }

  append(part: Uint8Array): void {
    if (this.#life.alive) this.#inner.append(part);
  }

  finish(): void {
    if (this.#life.alive) this.#inner.finish();
  }

  parts(): Iterable<Uint8Array> {
    return this.#inner.parts();
  }

  close(): void {
    if (this.#life.alive) this.#inner.close();
  }
}
