import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { codeOf } from '@quorate/protocol/realms';
import { type Change, ChangeList, type Changes, decodeChanges } from './change-list.ts';
import type { Difference, WriteRules } from './difference.ts';
import { type Disk, type DiskFile, frameHeaderBytes, readFrame, readFrames, writeFrame } from './frames.ts';
import type { TargetDescription } from './target-state.ts';
import { UndoError } from './undo-error.ts';

/** What a later run must know of an undo, besides its changes. */
export type PlanHeader = {
  readonly past: TargetDescription;
  /** The time as the user wrote it. */
  readonly askedText: string | null;
  readonly rules: WriteRules;
  /** The cluster's revision just before the first write. */
  readonly startRevision: number;
  readonly difference: Omit<Difference, 'shown'>;
};

type StoredHeader = PlanHeader & { readonly count: number; readonly blockCount: number };

/** The first `position` changes have been processed, and the last of them was written at `revision`. */
export type Progress = { readonly position: number; readonly revision: number };

/** The keys of an undo, and the timeline that its revision belongs to: see `UndoRequest`. */
export type Scope = { readonly prefix: Uint8Array; readonly origin: string };

export type PlanName = { readonly path: string; readonly revision: number; readonly isInScope: boolean };

const slotBytes = 4096;
const headerPosition = 2 * slotBytes;

/**
 * The unfinished undos of one cluster. The writes of an undo can make the cluster compact the target revision, so the
 * plan may be the only copy of the values.
 *
 * A plan is a file `CLUSTER-SCOPE-REVISION.undo` of frames: two slots for the progress, which are written alternately
 * so that one is always intact, the header in JSON, and the blocks of changes. It is written as `.draft`, flushed and
 * renamed. There is no lock: every write to the cluster is conditional, so two runs of one plan write each key once.
 */
export class UndoJournal {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #cluster: string;
  readonly #scratchPath: string;

  /** `scratchPath` names a file that does not exist, for a preview of more than a megabyte. */
  constructor(disk: Disk, directory: string, clusterId: bigint, scratchPath = `${directory}.scratch`) {
    this.#disk = disk;
    this.#directory = directory;
    this.#cluster = `${clusterId.toString(16)}-`;
    this.#scratchPath = scratchPath;
  }

  newChanges(): ChangeList {
    return new ChangeList(this.#disk, this.#scratchPath);
  }

  /** All plans of the cluster. The list is durable, also if a run was killed before it flushed a rename or a removal. */
  async list(scope: Scope): Promise<PlanName[]> {
    const paths = await this.#paths('.undo');
    await onDisk(this.#directory, () => this.#syncIfWritable(this.#directory));
    return paths.map((path) => ({
      path,
      revision: Number.parseInt(path.slice(path.lastIndexOf('-') + 1), 10),
      isInScope: path.startsWith(this.#stem(scope)),
    }));
  }

  /** Opens a plan and flushes it, in case a killed run left its progress unflushed. The caller closes the plan. */
  open(path: string): Promise<KeptPlan> {
    return onDisk(path, async () => {
      const file = await this.#disk.open(path, 'write');
      try {
        await file.sync();
        const header = await readFrame(file, headerPosition);
        if (header === null) throw new Error('its header is damaged');
        return new KeptPlan(path, file, header, [await readFrame(file, 0), await readFrame(file, slotBytes)]);
      } catch (error) {
        await file.close();
        throw error;
      }
    });
  }

  /** Writes a plan to the journal. The plan is durable on return. The caller closes it. */
  async keep(scope: Scope, header: PlanHeader, changes: ChangeList): Promise<KeptPlan> {
    const stem = this.#stem(scope);
    const [draft, path] = [`${stem}${header.startRevision}.draft`, `${stem}${header.past.revision}.undo`];
    const stored: StoredHeader = { ...header, count: changes.count, blockCount: changes.blockCount };
    await this.removeDrafts(scope);
    await onDisk(this.#directory, async () => {
      if (await this.#makeDirectory(this.#directory)) await this.#ignoreInGit();
      const file = await this.#disk.open(draft, 'create');
      try {
        let position = await writeFrame(file, headerPosition, Buffer.from(JSON.stringify(stored)));
        for await (const block of changes.blocks()) position = await writeFrame(file, position, block);
        await file.sync();
      } catch (error) {
        await this.remove(draft);
        throw error;
      } finally {
        await file.close();
      }
      await this.#disk.rename(draft, path);
      await this.#disk.syncDirectory(this.#directory);
    });
    return this.open(path);
  }

  /** Removes the drafts of runs that were killed before their first write. */
  async removeDrafts(scope: Scope): Promise<void> {
    for (const path of await this.#paths('.draft')) {
      if (path.startsWith(this.#stem(scope))) await this.remove(path);
    }
  }

  remove(path: string): Promise<void> {
    return onDisk(path, async () => {
      await this.#disk.remove(path).catch(expecting('ENOENT'));
      await this.#disk.syncDirectory(this.#directory);
    });
  }

  #stem({ prefix, origin }: Scope): string {
    const hash = createHash('sha256').update(`${origin}\n`).update(prefix).digest('hex');
    return `${this.#directory}/${this.#cluster}${hash.slice(0, 32)}-`;
  }

  async #paths(ending: string): Promise<string[]> {
    // A user without a home directory has no plans, and can still undo what fits one transaction.
    const list = () => this.#disk.list(this.#directory).catch(expecting('ENOENT', 'ENOTDIR', 'EACCES'));
    return ((await onDisk(this.#directory, list)) ?? [])
      .filter((name) => name.startsWith(this.#cluster) && name.endsWith(ending))
      .sort()
      .map((name) => `${this.#directory}/${name}`);
  }

  /** Keeps `git add` from taking the plans, which have stored values. */
  async #ignoreInGit(): Promise<void> {
    const file = await this.#disk.open(`${this.#directory}/.gitignore`, 'create');
    try {
      await file.write(Buffer.from('*\n'), 0);
      await file.sync();
    } finally {
      await file.close();
    }
  }

  /** Resolves to false if the directory exists. */
  async #makeDirectory(path: string): Promise<boolean> {
    let isNew = await this.#disk.makeDirectory(path).catch(expecting('ENOENT'));
    if (isNew === null) {
      await this.#makeDirectory(dirname(path));
      isNew = await this.#disk.makeDirectory(path);
    }
    // Flush the parent even if the directory existed, because a killed run may have created it without a flush.
    await this.#syncIfWritable(dirname(path));
    return isNew;
  }

  /** Skips a directory that is missing, another user's, or read-only, because no run can have changed it. */
  async #syncIfWritable(path: string): Promise<void> {
    await this.#disk.syncDirectory(path).catch(expecting('ENOENT', 'ENOTDIR', 'EACCES', 'EROFS', 'EINVAL'));
  }
}

/** An open file of the journal. */
export class KeptPlan implements AsyncDisposable {
  readonly path: string;
  readonly header: StoredHeader;
  /** The progress at the time when the file was opened. */
  readonly progress: Progress;
  readonly #file: DiskFile;
  readonly #blocksPosition: number;
  #slot = 0;
  #closing: Promise<void> | null = null;

  constructor(path: string, file: DiskFile, header: Buffer, slots: readonly (Buffer | null)[]) {
    this.path = path;
    this.header = JSON.parse(header.toString()) as StoredHeader;
    this.progress = { position: 0, revision: this.header.startRevision };
    this.#file = file;
    this.#blocksPosition = headerPosition + frameHeaderBytes + header.length;
    for (const [slot, content] of slots.entries()) {
      const progress = content === null ? null : (JSON.parse(content.toString()) as Progress);
      if (progress === null || progress.position < this.progress.position) continue;
      this.progress = progress;
      this.#slot = slot;
    }
  }

  changesFrom(position: number): Changes {
    return { count: this.header.count - position, [Symbol.asyncIterator]: () => this.#read(position) };
  }

  /** Durable on return. */
  record(progress: Progress): Promise<void> {
    this.#slot = 1 - this.#slot;
    return onDisk(this.path, async () => {
      await writeFrame(this.#file, this.#slot * slotBytes, Buffer.from(JSON.stringify(progress)));
      await this.#file.sync();
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return (this.#closing ??= this.#file.close());
  }

  async *#read(position: number): AsyncGenerator<Change, void> {
    try {
      yield* decodeChanges(readFrames(this.#file, this.#blocksPosition, this.header.blockCount), position);
    } catch (cause) {
      throw new UndoError({ code: 'journal', path: this.path }, cause);
    }
  }
}

function onDisk<Result>(path: string, work: () => Promise<Result>): Promise<Result> {
  return work().catch((cause: unknown) => {
    throw cause instanceof UndoError ? cause : new UndoError({ code: 'journal', path }, cause);
  });
}

/** Turns the errors with these codes into null. */
function expecting(...codes: readonly unknown[]): (error: unknown) => null {
  return (error) => {
    if (codes.includes(codeOf(error))) return null;
    throw error;
  };
}
