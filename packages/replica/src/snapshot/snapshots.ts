import type { Input, MemberId, Message, MonotonicMs, Output, SnapshotDescription } from '@quorate/raft';
import type { IncomingSnapshot, SnapshotOffer } from '@quorate/storage';
import type { Feature, PeerAnswers } from '../driver/feature.ts';
import { PeerRefused } from '../peers/peer-call.ts';
import { ReplicaError } from '../replica-error.ts';
import { type CompactionSnapshots, LogCompactor, type LogHolder } from './log-compactor.ts';
import { pause } from '../pause.ts';
import { removeFilesBefore } from './remove-files.ts';
import type { SnapshotDriver } from './snapshot-driver.ts';
import { type DraftReader, type MadeSnapshot, SnapshotMaker } from './snapshot-maker.ts';
import { SnapshotOffers } from './snapshot-offers.ts';
import { type SnapshotDemand, SnapshotReceiver } from './snapshot-receiver.ts';
import { type Piece, SnapshotSource, type SnapshotSupply } from './snapshot-source.ts';

/**
 * Everything about snapshots in one member (Raft, section 7): makes them, compacts the log, sends them to followers
 * that lag, and installs those of a leader.
 *
 * Making, compacting and installing exclude each other: the state machine is replaced only when no snapshot or
 * compaction is running, and neither begins during an installation.
 */
export class Snapshots implements Feature, CompactionSnapshots, SnapshotSupply, SnapshotDemand {
  readonly answers: PeerAnswers = {
    'snapshot-open': async ({ index }, from) => ({
      type: 'snapshot-open',
      ...(await this.#open(from, index)),
    }),
    'snapshot-read': async (piece, from) => ({
      type: 'snapshot-read',
      bytes: await this.#read(from, piece),
    }),
  };
  readonly #driver: SnapshotDriver;
  readonly #maker: SnapshotMaker;
  readonly #compactor: LogCompactor;
  readonly #source: SnapshotSource;
  readonly #receiver: SnapshotReceiver;
  readonly #offers: SnapshotOffers;
  /**
   * The followers that have just installed a snapshot: until when the log waits for each, and when each was last heard.
   */
  readonly #catchingUp = new Map<MemberId, { readonly untilMs: MonotonicMs; heardMs: MonotonicMs }>();
  #isInstalling = false;
  /** Set when the state machine is to be replaced although it lacks nothing. */
  #replacement: { isHere: boolean } | null = null;
  #closed = false;
  #removing: Promise<void> = Promise.resolve();

  constructor(driver: SnapshotDriver, backup: LogHolder | null = null) {
    this.#driver = driver;
    this.#maker = new SnapshotMaker(driver);
    this.#compactor = new LogCompactor(driver, this, backup);
    this.#source = new SnapshotSource(driver, this);
    this.#receiver = new SnapshotReceiver(driver, this);
    this.#offers = new SnapshotOffers(driver.options.snapshots.transfer.offerMs);
  }

  /** The core took a step: starts to fetch what its leader offers, and notes what is offered to others. */
  stepped(input: Input, { snapshotToInstall, messages }: Output): void {
    if (snapshotToInstall !== null) {
      this.#receiver.fetch(snapshotToInstall.from, snapshotToInstall.snapshot.index);
    }
    for (const message of messages) {
      if (message.type === 'snapshot-request') {
        this.#offers.offered(message.to, this.#driver.clock.monotonicMs());
      }
    }
    if (input.type === 'message') this.#heard(input.message);
  }

  ticked(nowMs: MonotonicMs): void {
    for (const peer of this.#offers.expire(nowMs)) {
      this.#driver.step({ type: 'snapshot-sent', peer, delivered: false });
    }
    this.#source.expire(nowMs);
    for (const [peer, { untilMs }] of this.#catchingUp) if (untilMs <= nowMs) this.#catchingUp.delete(peer);
    if (!this.#isInstalling) {
      this.#compactor.check();
    }
  }

  async #open(from: MemberId, index: number): Promise<SnapshotOffer> {
    this.#driver.corruptionGate.checkGiving();
    this.#offers.heard(from, this.#driver.clock.monotonicMs());
    return this.#source.open(from, index);
  }

  async #read(from: MemberId, piece: Piece): Promise<Uint8Array> {
    this.#offers.heard(from, this.#driver.clock.monotonicMs());
    return this.#source.read(from, piece);
  }

  /**
   * Fetches a peer's snapshot for the next start of this member, whose state machine is corrupt. If the result is true,
   * that snapshot is durable, no other snapshot is left, and the log continues after it. The member must then stop, and
   * restart with an empty engine. Until then nothing is lost.
   */
  async fetchReplacement(from: MemberId): Promise<boolean> {
    const replacement = { isHere: false };
    this.#replacement = replacement;
    this.#receiver.fetch(from, this.#driver.log.firstIndex - 1);
    await this.#receiver.idle();
    if (!replacement.isHere) this.#replacement = null;
    return replacement.isHere;
  }

  /**
   * Compacts the log before the member stops, if that is overdue, and returns null otherwise. Without this, the log of
   * a short-lived program would grow without a limit.
   */
  compactOverdue(): Promise<void> | null {
    if (!this.#compactor.isOverdue || this.#isInstalling) return null;
    this.#compactor.check();
    return this.#compactor.idle();
  }

  /**
   * A follower needs the entries after its snapshot even when the transfer is over. Without them it would need another
   * snapshot at once.
   */
  get neededAfter(): number | null {
    const { core, log, clock, electionTimeoutMs } = this.#driver;
    let needed = this.#source.oldestIndex;
    for (const { id, match } of core.status().peers) {
      const silentMs = clock.monotonicMs() - (this.#catchingUp.get(id)?.heardMs ?? -Infinity);
      if (silentMs <= electionTimeoutMs && match + 1 >= log.firstIndex)
        needed = Math.min(needed ?? match, match);
    }
    return needed;
  }

  async makeLatest(): Promise<MadeSnapshot> {
    return this.make(1);
  }

  isNeeded(index: number): boolean {
    return this.#replacement !== null || index > this.#driver.core.commit;
  }

  /** Stops all snapshot work. Close the persister first, which ends the work that is waiting for it. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all([
      this.#maker.close(),
      this.#compactor.close(),
      this.#receiver.close(),
      this.#source.close(),
    ]);
    await this.#removing;
  }

  #heard(message: Message): void {
    const { clock, options } = this.#driver;
    const follower = this.#catchingUp.get(message.from);
    if (follower !== undefined) follower.heardMs = clock.monotonicMs();
    if (message.type === 'snapshot-response' && this.#offers.answered(message.from)) {
      this.#source.done(message.from);
      const heardMs = clock.monotonicMs();
      this.#catchingUp.set(message.from, { untilMs: heardMs + options.snapshots.transfer.leaseMs, heardMs });
      this.#driver.enqueue({ type: 'snapshot-sent', peer: message.from, delivered: true });
    }
  }

  /** The next start completes an interrupted installation. */
  #checkOpen(): void {
    if (this.#closed) {
      throw new ReplicaError('stopped', 'the member is stopping');
    }
  }

  /** Makes a snapshot of entry `index` or a later one, if that is applied. */
  async make(index: number, reader: DraftReader | null = null): Promise<MadeSnapshot> {
    if (this.#isInstalling) {
      throw new PeerRefused('not-applied', 'this member is installing a snapshot itself');
    }
    const { core, store } = this.#driver;
    if (store.appliedIndex < index) {
      throw new PeerRefused('not-applied', 'this member has not applied what the snapshot must hold');
    }
    if (store.appliedIndex < core.snapshotIndex) {
      // The state machine was restored from a peer's snapshot, which is older than the snapshot that this member lost.
      throw new PeerRefused(
        'not-applied',
        'the state machine of this member was repaired, and is not up to date yet',
      );
    }
    return this.#maker.make(reader);
  }

  /**
   * Installs a fully received snapshot. Each step is durable before the next begins, so that a restart after a crash
   * can resume the installation (see `loadSnapshot`).
   */
  async receive(incoming: IncomingSnapshot): Promise<void> {
    const driver = this.#driver;
    this.#isInstalling = true;
    let isReplacing = false;
    try {
      await this.#compactor.idle();
      await this.#maker.idle();
      const description = incoming.header?.description;
      const replacement = this.#replacement;
      const isWanted =
        replacement !== null || (description !== undefined && driver.core.needsSnapshot(description));
      if (description === undefined || !isWanted) {
        await incoming.discard();
        return;
      }
      await incoming.finish();
      if (driver.core.needsSnapshot(description)) {
        isReplacing = true;
        driver.applier.drop();
        driver.stepNow({ type: 'snapshot-installing', snapshot: description });
        await this.#install(description);
        isReplacing = false;
      } else if (replacement !== null && description.index + 1 >= driver.log.firstIndex) {
        await driver.options.snapshots.directory.setAsideOthers(description);
        replacement.isHere = true;
      }
    } catch (error) {
      // A clean stop in the middle is no failure: the next start completes the installation.
      if (isStopped(error)) return;
      if (!isReplacing) throw error;
      driver.fail(error);
    } finally {
      // After an interrupted installation the flag stays set, so that nothing removes the file that the next start
      // needs.
      this.#isInstalling = isReplacing || this.#replacement?.isHere === true;
      this.released();
    }
  }

  async #install(description: SnapshotDescription): Promise<void> {
    const { store, log, persister, applier, clock, logger, options } = this.#driver;
    const { index } = description;
    const startedMs = clock.monotonicMs();
    const file = await options.snapshots.directory.openFile(description);
    try {
      await store.install(file.content(), async () => {
        await pause(clock);
        this.#checkOpen();
      });
    } finally {
      await file.close();
    }
    await store.sync();
    await persister.exclusive(async () => log.removeThrough(index, description));
    this.#compactor.replaced(index);
    applier.replaced(description);
    this.#driver.stepNow({ type: 'snapshot-installed', snapshot: description });
    const ms = Math.round(clock.monotonicMs() - startedMs);
    logger.info({ index, ms }, `installed the snapshot of entry ${index} in ${ms} ms`);
  }

  /**
   * Removes the snapshot files that are no longer needed. A persistent engine needs no file for what it has applied,
   * because an installation ends with a sync. An installation that begins meanwhile is of a later entry, so its file
   * stays.
   */
  released(): void {
    const { store, options, logger } = this.#driver;
    if (store.isPersistent && this.#source.isIdle && !this.#isInstalling) {
      const first = store.appliedIndex + 1;
      this.#removing = this.#removing.then(async () =>
        removeFilesBefore(options.snapshots.directory, first, logger),
      );
    }
  }
}

function isStopped(error: unknown): boolean {
  return error instanceof ReplicaError && error.code === 'stopped';
}
