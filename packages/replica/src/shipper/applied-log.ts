import { type BackupObject, linkAfter, toBackupEntry } from '@quorate/backup';
import type { StoreEntry } from '@quorate/kv';
import { type Entry, type LogIndex, toLogIndex } from '@quorate/raft';
import { StorageError } from '@quorate/storage';
import type { Driver } from '../driver/driver.ts';
import { type Attempt, waitAtMost } from './job.ts';

const pieceBytes = 256 * 1024;
const diskPollMs = 5;
/** Damage that this many consecutive reads find is on the disk, and not a transient read error. */
const readsMax = 3;
/** How many entries before a chain's first snapshot are searched for a command. */
export const witnessMaxEntries = 64;

/** Whether an object is of this member's timeline. It is `unknown` if the log no longer has its entries, or they prove nothing. */
export type Verdict = 'own' | 'foreign' | 'unknown';

/** Reads this member's applied, and therefore committed, entries in the form in which a backup stores them. */
export class AppliedLog {
  readonly #driver: Pick<Driver, 'log' | 'core' | 'clock'>;
  #damagedThrough = 0;

  constructor(driver: Pick<Driver, 'log' | 'core' | 'clock'>) {
    this.#driver = driver;
  }

  /** The first entry that can be read. Damaged entries count as dropped, so that the backup goes on with a new chain. */
  get firstIndex(): number {
    return Math.max(this.#driver.log.firstIndex, this.#damagedThrough + 1);
  }

  /** Reads applied entries in pieces, between which other work runs. Fails with a StorageError, such as `compacted`. */
  async *read(first: number, last: number, attempt: Attempt): AsyncGenerator<readonly StoreEntry[], void> {
    const { log, core, clock } = this.#driver;
    for (let next = first; next <= last; ) {
      attempt.signal.throwIfAborted();
      if (next < this.firstIndex) throw new StorageError('compacted', `entry ${next} has left the log`);
      // A member may apply an entry before its own disk has it. Until then the disk may have a different entry at that
      // index.
      const through = toLogIndex(Math.min(last, log.lastIndex));
      const entries = next > through ? [] : await this.#readPiece(toLogIndex(next), through);
      const end = entries.at(-1);
      if (end === undefined || end.term !== core.termAt(end.index)) {
        await waitAtMost(clock, diskPollMs);
        continue;
      }
      attempt.progressed();
      next = end.index + 1;
      yield entries.map(toBackupEntry);
    }
  }

  async #readPiece(first: LogIndex, last: LogIndex): Promise<readonly Entry[]> {
    for (let reads = 1; ; reads += 1) {
      try {
        return await this.#driver.log.read(first, last, pieceBytes);
      } catch (error) {
        if (!(error instanceof StorageError) || error.code !== 'damaged') throw error;
        // Damage also makes the entries appended soon after it unreadable, but the core still has those in its cache.
        const cached = this.#driver.core.state.log.cache.filter(
          ({ index }) => first <= index && index <= last,
        );
        if (cached[0]?.index === first) return cached;
        if (reads < readsMax) continue;
        this.#damagedThrough = Math.max(this.#damagedThrough, last);
        throw error;
      }
    }
  }

  /** The link after these entries, and whether there is a command among them. */
  async link(
    previousLink: number,
    first: number,
    last: number,
    attempt: Attempt,
  ): Promise<{ link: number; hasCommand: boolean }> {
    const result = { link: previousLink, hasCommand: false };
    for await (const entries of this.read(first, last, attempt)) {
      result.link = linkAfter(result.link, entries);
      result.hasCommand ||= entries.some(({ data }) => data !== null);
    }
    return result;
  }

  /**
   * The link for a chain that begins after `index`: that of the entries from the last command on. Null if no recent
   * entry is a command.
   */
  async firstLink(index: number, attempt: Attempt): Promise<number | null> {
    const entries: StoreEntry[] = [];
    for (let at = index; at >= this.firstIndex && at > index - witnessMaxEntries; at -= 1) {
      for await (const piece of this.read(at, at, attempt)) entries.unshift(...piece);
      if (entries[0]?.data !== null) return linkAfter(0, entries);
    }
    return null;
  }

  /**
   * Judges a segment, or the first snapshot of a chain, whose last entry is applied. Two timelines may have the same indexes,
   * terms and empty entries. But a command has a random request id, so two logs with the same command are equal up to it.
   */
  async judge(object: BackupObject, attempt: Attempt): Promise<Verdict> {
    try {
      if (object.kind === 'snapshot') {
        return (await this.firstLink(object.index, attempt)) === object.link ? 'own' : 'unknown';
      }
      const { link, hasCommand } = await this.link(
        object.previousLink,
        object.firstIndex,
        object.index,
        attempt,
      );
      if (link !== object.link) return 'foreign';
      return hasCommand ? 'own' : 'unknown';
    } catch (error) {
      if (error instanceof StorageError && error.code === 'compacted') return 'unknown';
      throw error;
    }
  }
}
