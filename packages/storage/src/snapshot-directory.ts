import { dirname } from 'node:path';
import { copyNumber, nextCopyName, surplusCopies } from './damaged-copies.ts';
import type { FileSystem } from './file-system.ts';
import { IncomingSnapshot, type SnapshotOffer } from './incoming-snapshot.ts';
import { removeIfPresent } from './segment.ts';
import { SnapshotFile } from './snapshot-file.ts';
import type { SnapshotHeader } from './snapshot-format.ts';
import { SnapshotWriter } from './snapshot-writer.ts';
import { toStorageError } from './storage-error.ts';

/** Identifies a snapshot by the index and the term of its last entry. */
export type SnapshotName = { readonly index: number; readonly term: number };

/**
 * The snapshot files of one member:
 *
 *     <index>-<term>.snapshot           complete
 *     <index>-<term>.tmp                being written by this member; removed by a restart
 *     <index>-<term>.damaged            damaged, kept for people and never read
 *     <index>-<term>-<id>.incoming      being received from another member; continued after a restart
 *
 * The id is the draft number of the offer, or else its digest. At any time at most one snapshot is being written, and
 * at most one is being received.
 */
export class SnapshotDirectory {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;

  /** Opens the directory, creates it if it is missing, and removes unfinished files. Rejects with a StorageError. */
  static async open(fileSystem: FileSystem, directory: string): Promise<SnapshotDirectory> {
    try {
      const isNew = await fileSystem.makeDirectory(directory);
      if (isNew) await fileSystem.syncDirectory(dirname(directory));
      for (const name of await fileSystem.list(directory)) {
        if (name.endsWith(temporarySuffix)) await removeIfPresent(fileSystem, `${directory}/${name}`);
      }
      // The name of a complete file may not have been durable at a crash.
      await fileSystem.syncDirectory(directory);
    } catch (error) {
      throw toStorageError(error, 'opening', directory);
    }
    return new SnapshotDirectory(fileSystem, directory);
  }

  private constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  /** The complete snapshots, oldest first. */
  async list(): Promise<readonly SnapshotName[]> {
    const names = (await this.#names()).map((name) => parseName(name)).filter((name) => name !== null);
    return names.toSorted((a, b) => a.index - b.index || a.term - b.term);
  }

  /** Opens a snapshot that was listed. See `SnapshotFile.open`. */
  openFile(name: SnapshotName): Promise<SnapshotFile> {
    return SnapshotFile.open(this.#fileSystem, this.#path(`${stem(name)}${completeSuffix}`));
  }

  /** Opens the newest snapshot, or resolves to null if there is none. */
  async openLatest(): Promise<SnapshotFile | null> {
    const latest = (await this.list()).at(-1);
    return latest === undefined ? null : this.openFile(latest);
  }

  /** Quarantines the newest snapshot, as `setAside` does. Resolves to null if there is none. */
  async setAsideLatest(): Promise<string | null> {
    const latest = (await this.list()).at(-1);
    return latest === undefined ? null : this.setAside(latest);
  }

  /** Quarantines all snapshots except one, as `setAside` does. */
  async setAsideOthers({ index, term }: SnapshotName): Promise<void> {
    for (const name of await this.list()) {
      if (name.index !== index || name.term !== term) await this.setAside(name);
    }
  }

  /**
   * Quarantines a snapshot that must not be used again, by renaming it. Only the first and the latest two quarantined
   * files are kept. Resolves to the new path.
   */
  async setAside(name: SnapshotName): Promise<string> {
    const from = this.#path(`${stem(name)}${completeSuffix}`);
    const copies = (await this.#names()).filter(isDamagedCopy);
    const quarantineName = nextCopyName(copies, `${stem(name)}${damagedSuffix}`);
    try {
      await this.#fileSystem.rename(from, this.#path(quarantineName));
      await this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      throw toStorageError(error, 'quarantining', from);
    }
    const surplus = surplusCopies(copies);
    if (surplus.length > 0) await this.#remove((other) => surplus.includes(other));
    return this.#path(quarantineName);
  }

  /**
   * Starts to write a snapshot, `writeBytes` at a time (default 1 MiB). The finished snapshot replaces any older
   * snapshot with the same name.
   */
  create(header: SnapshotHeader, writeBytes?: number): Promise<SnapshotWriter> {
    const name = stem(header.description);
    const names = { temporary: `${name}${temporarySuffix}`, final: `${name}${completeSuffix}` };
    return SnapshotWriter.open(this.#fileSystem, this.#directory, names, header, writeBytes);
  }

  /** Starts to receive a snapshot, or continues if a part of the same file is here. Removes parts of other files. */
  async receive(offer: SnapshotOffer): Promise<IncomingSnapshot> {
    const name = stem(offer);
    const temporary = `${name}-${offer.draft ?? offer.digest}${incomingSuffix}`;
    await this.#remove((other) => other.endsWith(incomingSuffix) && other !== temporary);
    const names = { temporary, final: `${name}${completeSuffix}` };
    return IncomingSnapshot.open(this.#fileSystem, this.#directory, names, offer);
  }

  /** Removes complete and partly received snapshots of entries before `index`. */
  async removeBefore(index: number): Promise<void> {
    await this.#remove((name) => {
      const found = parseStem(name);
      return (
        found !== null &&
        found.index < index &&
        (name.endsWith(completeSuffix) || name.endsWith(incomingSuffix))
      );
    });
  }

  async #remove(isUnwanted: (name: string) => boolean): Promise<void> {
    const unwanted = (await this.#names()).filter(isUnwanted);
    if (unwanted.length === 0) return;
    try {
      for (const name of unwanted) await removeIfPresent(this.#fileSystem, this.#path(name));
      await this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      throw toStorageError(error, 'removing snapshots from', this.#directory);
    }
  }

  async #names(): Promise<readonly string[]> {
    try {
      return await this.#fileSystem.list(this.#directory);
    } catch (error) {
      throw toStorageError(error, 'listing', this.#directory);
    }
  }

  #path(name: string): string {
    return `${this.#directory}/${name}`;
  }
}

const completeSuffix = '.snapshot';
const temporarySuffix = '.tmp';
const incomingSuffix = '.incoming';
const damagedSuffix = '.damaged';

function stem({ index, term }: SnapshotName): string {
  return `${String(index).padStart(16, '0')}-${String(term).padStart(16, '0')}`;
}

function isDamagedCopy(name: string): boolean {
  const found = parseStem(name);
  return found !== null && copyNumber(name, `${stem(found)}${damagedSuffix}`) > 0;
}

function parseName(name: string): SnapshotName | null {
  return name.endsWith(completeSuffix) ? parseStem(name) : null;
}

function parseStem(name: string): SnapshotName | null {
  const match = /^(\d{16})-(\d{16})[-.]/.exec(name);
  return match === null ? null : { index: Number(match[1]), term: Number(match[2]) };
}
