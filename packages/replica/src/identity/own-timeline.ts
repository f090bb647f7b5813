import { historyStartIn, type Store } from '@quorate/kv';
import { formatDate } from '@quorate/text';
import { type Entry, type Input, type Output, type RaftCore, toLogIndex } from '@quorate/raft';
import type { ReplicaOptions } from '../options/replica-options.ts';
import { ReplicaError } from '../replica-error.ts';
import { claimOf, type HistoryClaim } from './history-claim.ts';
import { OwnLineage } from './own-lineage.ts';

type Start = Pick<HistoryClaim, 'id' | 'index'>;
type Parts = Pick<ReplicaOptions, 'clusterId' | 'data' | 'store' | 'log' | 'random'>;

const readMaxBytes = 4 * 1024 * 1024;

/** The start of this cluster's timeline, as far as the store has applied the log. */
export function appliedTimeline({ versions }: Pick<Store, 'versions'>, clusterId: bigint): Start | null {
  const start = versions.historyStart;
  return start?.clusterId === clusterId ? { id: start.id, index: start.index } : null;
}

/** Follows the id of this member's timeline through its identity file, its state machine and its log. */
export class OwnTimeline {
  readonly lineage: OwnLineage;
  readonly #parts: Parts;
  /** Null while the state machine is being restored. */
  #core: RaftCore | null = null;
  /** The committed start of the timeline, or else the first start in the log. */
  #start: Start | null;
  #isCommitted: boolean;
  /**
   * The commit index at the member's start. Until the store has applied it, the store lacks data that is on the disk.
   */
  #recoveredCommit = Infinity;
  #claim: HistoryClaim;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.lineage = new OwnLineage(parts);
    this.#start = parts.data.directory.identity.history ?? appliedTimeline(parts.store, parts.clusterId);
    this.#isCommitted = this.#start !== null;
    this.#claim = claimOf(this.#start);
  }

  /**
   * Looks for the id in the entries that are not applied yet. Call it before the state machine is restored, which may take a
   * peer's snapshot. Rejects with a StorageError.
   */
  async readLog(): Promise<void> {
    const { store, log } = this.#parts;
    const first = Math.max(store.appliedIndex + 1, log.firstIndex);
    for (let next = first; this.#start === null && next <= log.lastIndex; ) {
      const entries = await log.read(toLogIndex(next), log.lastIndex, readMaxBytes);
      this.#appended(entries);
      next += entries.length;
    }
    await this.lineage.readLog();
    const { hardState, snapshot } = log.recovered;
    const commit = Math.max(hardState.commit, snapshot?.index ?? 0);
    this.#update(commit, commit);
  }

  /**
   * The same object until something changes. Once the id is committed, the claim's commit index and revision are
   * refreshed only at each tick.
   */
  get claim(): HistoryClaim {
    return this.#claim;
  }

  /**
   * The claim, refreshed now. A peer infers from the revision in a greeting which writes it lacks, and may get no
   * second greeting.
   */
  presentClaim(): HistoryClaim {
    const core = this.#core;
    if (core !== null) {
      this.lineage.ticked(core);
      this.#update(core.commit, core.state.persistence.durableIndex);
    }
    return this.#claim;
  }

  /** Call it before the first step of the core. Throws `other-history` if the parts of the data directory are of two timelines. */
  restored(core: RaftCore): void {
    const { store, clusterId, data } = this.#parts;
    const applied = appliedTimeline(store, clusterId);
    const { id, isCommitted } = this.#claim;
    if (applied !== null && isCommitted && applied.id !== id) {
      throw new ReplicaError(
        'other-history',
        `${data.directory.path} belongs to history ${id.toString(16)}, and its state machine to history ${applied.id.toString(16)}: put back the files of one directory`,
      );
    }
    if (!isCommitted) this.#installed(core, store.appliedIndex);
    this.lineage.installed(core);
    this.#core = core;
    this.#recoveredCommit = core.commit;
    this.#update(core.commit, core.state.persistence.durableIndex);
  }

  /** Call it after each step of the core. */
  stepped(core: RaftCore, input: Input, { persist }: Output): void {
    const { lineage } = this;
    if (persist !== null) lineage.appended(persist.entries);
    if (input.type === 'snapshot-installed') lineage.installed(core);
    else if (input.type === 'tick') lineage.ticked(core);
    if (!this.#isCommitted) {
      if (input.type === 'snapshot-installed') this.#installed(core, input.snapshot.index);
      if (persist !== null) this.#appended(persist.entries);
    } else if (input.type !== 'tick' && lineage.current === this.#claim.lineage) {
      return;
    }
    this.#update(core.commit, core.state.persistence.durableIndex);
  }

  /** A sentence by which an operator recognizes the data. Null until the store has applied what the disk had at the start. */
  summary(): string | null {
    const { store } = this.#parts;
    if (this.#core === null || store.isInstalling || store.appliedIndex < this.#recoveredCommit) return null;
    const { id, isCommitted } = this.#claim;
    const marks = store.times.marks.filter(({ revision }) => revision > 1);
    const [first, last] = [marks[0], marks.at(-1)];
    const lastWrite = marks.find(({ revision }) => revision === last?.revision);
    const isLater = (last?.revision ?? 0) < store.revision;
    const writes =
      first === undefined || lastWrite === undefined
        ? 'first write and last write undated'
        : `first write ${formatDate(first.dateMs)}, last write ${isLater ? 'after ' : ''}${formatDate(lastWrite.dateMs)}`;
    const keys = store.sizes.existingKeys;
    const unapplied = this.#core.state.log.lastIndex - store.appliedIndex;
    return [
      isCommitted ? `history ${id.toString(16)}` : 'a history without an id',
      `${keys} ${keys === 1 ? 'key' : 'keys'}`,
      `revision ${store.revision}`,
      store.revision === 1 ? 'no write' : writes,
      ...(unapplied > 0
        ? [`and ${unapplied} later ${unapplied === 1 ? 'entry' : 'entries'} in its log`]
        : []),
    ].join(', ');
  }

  #appended(entries: readonly Entry[]): void {
    // Appended entries overwrite the log from their first index on.
    if ((entries[0]?.index ?? Infinity) <= (this.#start?.index ?? 0)) this.#start = null;
    for (const entry of entries) {
      if (this.#start !== null) return;
      const start = entry.kind === 'command' ? historyStartIn(entry.data) : null;
      if (start?.clusterId === this.#parts.clusterId) this.#start = { id: start.id, index: start.index };
    }
  }

  /** The state machine has the entries up to `index`, maybe from a snapshot that has replaced the log. */
  #installed(core: RaftCore, index: number): void {
    const applied = appliedTimeline(this.#parts.store, this.#parts.clusterId);
    const startIndex = this.#start?.index ?? 0;
    this.#isCommitted = applied !== null;
    const isReplaced = startIndex <= index || startIndex > core.state.log.lastIndex;
    if (applied !== null || isReplaced) this.#start = applied;
  }

  #update(commit: number, durableIndex: number): void {
    const { id, index } = this.#start ?? noStart;
    const isCommitted = (this.#isCommitted ||= id !== 0n && commit >= index);
    const durableCommit = Math.min(commit, durableIndex);
    const known = this.#claim;
    const { store } = this.#parts;
    const revision = this.#core === null || store.isInstalling ? undefined : store.revision;
    const lineage = this.lineage.current;
    const isSameLog = known.durableCommit === durableCommit && known.lineage === lineage;
    if (isSameLog && known.revision === revision && known.isCommitted === isCommitted && known.id === id)
      return;
    this.#claim = { id, index, isCommitted, durableCommit, lineage, revision };
  }
}

const noStart: Start = { id: 0n, index: 0 };
