import type { MemberId, MonotonicMs } from '@quorate/raft';
import {
  type SnapshotDirectory,
  type SnapshotDraft,
  type SnapshotFile,
  type SnapshotName,
  type SnapshotOffer,
  StorageError,
} from '@quorate/storage';
import { PeerRefused } from '../peers/peer-call.ts';
import { pause } from '../pause.ts';
import type { Random } from '../ports.ts';
import type { SnapshotDriver } from './snapshot-driver.ts';
import type { DraftReader, MadeSnapshot } from './snapshot-maker.ts';
import { pieceMaxBytes, type SnapshotOptions, type TransferLimits } from '../options/snapshot-options.ts';
import { TransferProgress } from './transfer-progress.ts';

/** What a source needs of its member. */
export type SourceDriver = Pick<SnapshotDriver, 'clock' | 'logger' | 'nameOf'> & {
  readonly options: {
    readonly random: Random;
    readonly snapshots: Pick<SnapshotOptions, 'directory' | 'transfer'>;
  };
  readonly log: { readonly firstIndex: number };
};

/** Makes the snapshots that a source serves. */
export interface SnapshotSupply {
  /** Makes a new file of the state machine as it is now; refuses if that has not applied entry `index`. */
  make(index: number, reader?: DraftReader): Promise<MadeSnapshot>;
  /** Called when the source has released a file. */
  released(): void;
}

/** A part of a file that was offered. */
export type Piece = Pick<SnapshotOffer, 'digest' | 'draft'> & {
  readonly offset: number;
  readonly maxBytes: number;
};

type Receiver = { readonly progress: TransferProgress; keptUntilMs: MonotonicMs };

type ServedFile = {
  readonly file: SnapshotFile | SnapshotDraft;
  /** Identifies a file that was on offer before it had a digest. */
  readonly draft: number | undefined;
  readonly receivers: Map<MemberId, Receiver>;
  lastAskedMs: MonotonicMs;
};

/**
 * Serves snapshots to other members, chunk by chunk. A file is made on demand, shared by all members that can use it,
 * and released when no member has read it for a while.
 */
export class SnapshotSource implements DraftReader {
  readonly #driver: SourceDriver;
  readonly #supply: SnapshotSupply;
  readonly #served = new Set<ServedFile>();
  #opening: Promise<void> | null = null;
  /** Calls of `open` that wait for a draft or for the end of `#opening`. */
  #awaitingDraft: (() => void)[] = [];
  #closing: Promise<void> = Promise.resolve();
  #closed = false;

  constructor(driver: SourceDriver, supply: SnapshotSupply) {
    this.#driver = driver;
    this.#supply = supply;
  }

  /** The lowest index among the snapshots that members are fetching, or null. */
  get oldestIndex(): number | null {
    let oldest: number | null = null;
    for (const { file, receivers } of this.#served.values()) {
      const { index } = file.header.description;
      if (receivers.size > 0 && (oldest === null || index < oldest)) {
        oldest = index;
      }
    }
    return oldest;
  }

  /** Whether any file is open or about to be. */
  get isIdle(): boolean {
    return this.#served.size === 0 && this.#opening === null;
  }

  /**
   * Offers a snapshot of entry `index` or a later one, and keeps it for this member. It may still be a draft.
   * Rejects with a PeerRefused `overloaded`, or with a StorageError.
   */
  async open(from: MemberId, index: number): Promise<SnapshotOffer> {
    for (;;) {
      const served = this.#usable(from, index);
      if (served !== undefined) return this.#offer(from, served);
      this.#checkRoom();
      const opening = (this.#opening ??= this.#openFile(index).finally(() => {
        this.#opening = null;
        this.#awaitingDraft = [];
      }));
      await new Promise<void>((resolve, reject) => {
        this.#awaitingDraft.push(resolve);
        opening.then(resolve, reject);
      });
    }
  }

  drafted(file: SnapshotDraft): void {
    const { random } = this.#driver.options;
    this.#serve(file, random.integer(2 ** 26) * 2 ** 26 + random.integer(2 ** 26));
    for (const resolve of this.#awaitingDraft.splice(0)) resolve();
    // Abort a draft that the log no longer continues: it is never offered, and the next snapshot would have to wait for
    // it. No compaction is waiting for this draft, because compactions run one at a time, so the log cannot be
    // compacted past a snapshot that the running compaction needs.
    if (!this.#isContinued(file.header.description.index)) {
      throw new PeerRefused(
        'snapshot-gone',
        'the log was compacted beyond the snapshot that was being written',
      );
    }
  }

  /** A piece of a file that was offered. Rejects with a PeerRefused `snapshot-gone` if it is not kept any more. */
  async read(from: MemberId, { digest, draft, offset, maxBytes }: Piece): Promise<Uint8Array> {
    const { clock, logger } = this.#driver;
    const served = this.#served
      .values()
      .find((each) => (draft === undefined ? each.file.digest === digest : each.draft === draft));
    const receiver = served?.receivers.get(from);
    if (served === undefined || receiver === undefined) {
      throw new PeerRefused('snapshot-gone', 'this member does not keep that snapshot any more');
    }
    const nowMs = clock.monotonicMs();
    served.lastAskedMs = nowMs;
    receiver.keptUntilMs = nowMs + this.#limits.leaseMs;
    const bytes = await served.file.read(offset, Math.min(maxBytes, pieceMaxBytes));
    const end = offset + bytes.length;
    const { index } = served.file.header.description;
    const to = this.#driver.nameOf(from);
    const report = receiver.progress.reached(end, served.file);
    if (report !== null) {
      logger.info({ index, to }, `sending the snapshot of entry ${index} to ${to}: ${report}`);
    }
    if (isComplete(served) && end === served.file.sizeBytes && served.receivers.get(from) === receiver) {
      logger.info(
        { index, to },
        `${to} has been sent the snapshot of entry ${index}: ${receiver.progress.text()}`,
      );
    }
    return bytes;
  }

  /** Called when the member has installed a snapshot. Releases its file at once if no other member is fetching it. */
  done(from: MemberId): void {
    for (const served of this.#served) {
      if (served.receivers.delete(from) && served.receivers.size === 0) {
        this.#letGo(served);
      }
    }
  }

  /** Drops the receivers and releases the files that have been idle for too long. Called periodically. */
  expire(nowMs: MonotonicMs): void {
    const sinceMs = nowMs - this.#limits.leaseMs;
    for (const served of this.#served) {
      for (const [id, receiver] of served.receivers) {
        if (receiver.keptUntilMs <= nowMs) {
          served.receivers.delete(id);
        }
      }
      if (served.receivers.size === 0 && served.lastAskedMs <= sinceMs) {
        this.#letGo(served);
      }
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#opening?.catch(() => undefined);
    for (const served of this.#served) {
      this.#letGo(served);
    }
    await this.#closing;
  }

  #letGo(served: ServedFile): void {
    const { file } = served;
    this.#served.delete(served);
    this.#closing = this.#closing
      .then(async () => file.close())
      .catch((error: unknown) => {
        this.#driver.logger.warn({ err: error }, `could not close ${file.path}`);
      });
    this.#supply.released();
  }

  /**
   * A file that serves a member that needs entry `index`, and whose end the log still reaches: the one that the member has
   * begun to fetch, or else the newest complete one, or else a draft.
   */
  #usable(from: MemberId, index: number): ServedFile | undefined {
    let best: ServedFile | undefined;
    for (const served of this.#served.values()) {
      const end = served.file.header.description.index;
      if (end < index || !this.#isContinued(end)) continue;
      if (served.receivers.has(from)) return served;
      if (best === undefined || rankOf(served) > rankOf(best)) best = served;
    }
    return best;
  }

  get #limits(): TransferLimits {
    return this.#driver.options.snapshots.transfer;
  }

  get #directory(): SnapshotDirectory {
    return this.#driver.options.snapshots.directory;
  }

  /** Whether a member that has a snapshot of this entry could continue with this member's log. */
  #isContinued(index: number): boolean {
    return index + 1 >= this.#driver.log.firstIndex;
  }

  #offer(from: MemberId, served: ServedFile): SnapshotOffer {
    const { clock, logger } = this.#driver;
    const to = this.#driver.nameOf(from);
    const { file } = served;
    const { index, term } = file.header.description;
    const nowMs = clock.monotonicMs();
    if (!served.receivers.has(from)) {
      if (served.receivers.size >= this.#limits.receiversMax) {
        throw new PeerRefused('overloaded', 'too many members fetch this snapshot already');
      }
      logger.info(
        { index, to, bytes: file.sizeBytes },
        `sends the snapshot of entry ${index} (${isComplete(served) ? `${file.sizeBytes} bytes` : 'while it is written'}) to ${to}`,
      );
    }
    served.lastAskedMs = nowMs;
    const progress = served.receivers.get(from)?.progress ?? new TransferProgress(clock, file, 0);
    // The member may have given up while the file was made. It returns at the leader's next offer, and should not have
    // to wait for a new file then.
    const { leaseMs, offerMs } = this.#limits;
    served.receivers.set(from, { progress, keptUntilMs: nowMs + Math.max(leaseMs, 2 * offerMs) });
    return { index, term, sizeBytes: file.sizeBytes, digest: file.digest, draft: served.draft };
  }

  #checkOpen(): void {
    if (this.#closed) {
      throw new PeerRefused('stopped', 'the member is stopping');
    }
  }

  #checkRoom(): void {
    const { filesMax } = this.#limits;
    this.#checkOpen();
    for (const served of this.#served) {
      if (this.#served.size >= filesMax && served.receivers.size === 0) {
        this.#letGo(served);
      }
    }
    if (this.#served.size >= filesMax) {
      throw new PeerRefused('overloaded', 'too many snapshots are being sent already');
    }
  }

  /**
   * Verifies a file before it is served, because a receiver would reject a damaged file and ask for it again. A file
   * counts as damaged only after two failed reads, because one read may fail by chance.
   */
  async #damageOf(name: SnapshotName): Promise<StorageError | null> {
    return (await this.#damageSeenIn(name)) === null ? null : this.#damageSeenIn(name);
  }

  async #damageSeenIn(name: SnapshotName): Promise<StorageError | null> {
    try {
      const file = await this.#directory.openFile(name);
      try {
        for await (const _ of file.content()) {
          this.#checkOpen();
          await pause(this.#driver.clock);
        }
      } finally {
        await file.close();
      }
      return null;
    } catch (error) {
      if (error instanceof StorageError && error.code === 'damaged') return error;
      throw error;
    }
  }

  /**
   * Makes a new snapshot, and only then quarantines the damaged file, which until then may be all that a crash would
   * leave of the state machine. The file may be gone by then: a new snapshot of the same entry overwrites it, and a log
   * compaction removes it.
   */
  async #replace(damaged: SnapshotName, damage: StorageError): Promise<void> {
    const { logger } = this.#driver;
    const directory = this.#directory;
    logger.error({ err: damage }, `${damage.message}. Makes another one`);
    const { description } = await this.#supply.make(damaged.index);
    const isThere = (await directory.list()).some(({ index }) => index === damaged.index);
    if (!isThere || description.index === damaged.index) return;
    const aside = await directory.setAside(damaged);
    logger.error({ aside }, `the damaged snapshot is kept as ${aside}`);
  }

  /** Opens the newest file if it is recent enough and intact. Otherwise makes a new snapshot. */
  async #openFile(index: number): Promise<void> {
    const directory = this.#directory;
    const latest = (await directory.list()).at(-1);
    if (latest === undefined || latest.index < index || !this.#isContinued(latest.index)) {
      if (await this.#make(index)) return;
    } else {
      const damage = await this.#damageOf(latest);
      if (damage !== null) await this.#replace(latest, damage);
    }
    const file = await directory.openLatest();
    if (file === null || file.header.description.index < index || this.#closed) {
      await file?.close();
      throw new PeerRefused('not-applied', 'this member has not applied what the snapshot must hold');
    }
    if (this.#served.values().some((served) => served.file.digest === file.digest)) {
      await file.close();
      throw new PeerRefused('not-applied', 'the log does not go on after the snapshot of this member');
    }
    this.#serve(file, undefined);
  }

  /** Makes a file. Resolves to true if the file is already being served, as a draft. */
  async #make(index: number): Promise<boolean> {
    const before = new Set(this.#served);
    try {
      await this.#supply.make(index, this);
      return !this.#served.isSubsetOf(before);
    } catch (error) {
      // The `open` calls for a draft have returned already, so only this warning reports the error.
      for (const served of this.#served.difference(before)) {
        if (!this.#closed) this.#driver.logger.warn({ err: error }, `could not complete ${served.file.path}`);
        this.#letGo(served);
      }
      throw error;
    }
  }

  #serve(file: ServedFile['file'], draft: number | undefined): void {
    this.#served.add({ file, draft, receivers: new Map(), lastAskedMs: this.#driver.clock.monotonicMs() });
  }
}

function isComplete({ file }: ServedFile): boolean {
  return file.digest !== '';
}

function rankOf(served: ServedFile): number {
  return isComplete(served) ? served.file.header.description.index : 0;
}
