import { encodeCommand, thisMember } from '@quorate/kv';
import { TimeMarkList, versionOfKind } from '@quorate/kv/internal';
import type { TimeMark } from '@quorate/protocol';
import type { Input, MonotonicMs } from '@quorate/raft';
import type { Driver } from '../../driver/driver.ts';
import type { Feature } from '../../driver/feature.ts';
import type { ClusterClock } from '../cluster-clock.ts';
import { markOffsetMs } from '../clock-policies.ts';
import type { Timestamps } from '../timestamps.ts';
import { ApplyStall } from './apply-stall.ts';

/** Revisions that last for a shorter time are not all marked, so that marks cost a busy member little. */
const gapMinMs = 20;
/** How long a leader collects marks for one entry of the log. */
const collectMs = 1_000;

/**
 * Records when each revision was the latest, below cluster version 6. Every member notes what it sees, and the leader
 * moves its notes through the log into the state machine. Notes are in monotonic time, and get a wall-clock time only
 * when they are used.
 */
export class RevisionNotes implements Feature {
  readonly #driver: Driver;
  readonly #wallClock: ClusterClock;
  readonly #timestamps: Timestamps;
  readonly #stall: ApplyStall;
  readonly #notes = new TimeMarkList();
  /** The newest revision that this member has seen to be the latest. It is not among the notes yet. */
  readonly #latest = { revision: 0, fromMs: 0, untilMs: 0 };
  #notedMs = Number.NEGATIVE_INFINITY;
  /**
   * Whether the member was up to date at its last check. Otherwise its revision may be far older than the cluster's.
   */
  #isCurrent = false;
  /** The applied index at that check. */
  #appliedIndex = 0;
  /** The highest commit index that a leader has sent. */
  #leaderCommit = 0;
  /** When the leader was last heard. It may have committed more since. */
  #heardMs = 0;
  #appendHeardMs = 0;
  /**
   * When the leader next logs its notes. Those from a member's start are due at once, because it may not run for long.
   */
  #dueMs = Number.NEGATIVE_INFINITY;
  #phase: 'collecting' | 'asking' | 'ready' = 'collecting';
  /** What to add to a note to get its wall-clock time, as the voters have last said. */
  #offsetMs = 0;
  /** The last entry of marks that this member has appended. Only one such entry is in flight at a time. */
  #appended = { term: 0, index: 0 };

  constructor(driver: Driver, wallClock: ClusterClock, timestamps: Timestamps) {
    this.#timestamps = timestamps;
    this.#driver = driver;
    this.#wallClock = wallClock;
    this.#stall = new ApplyStall(driver);
  }

  /** The marks of the state machine and the newer notes, which are stamped by adding `offsetMs`. */
  marks(offsetMs: number): readonly Readonly<TimeMark>[] {
    return [...this.#driver.store.times.marks, ...this.#unlogged(offsetMs)];
  }

  stepped(input: Input): void {
    this.#stall.observe();
    if (input.type !== 'message') return;
    const { message } = input;
    const { core, clock } = this.#driver;
    if (message.type === 'append-request') this.#leaderCommit = Math.max(this.#leaderCommit, message.commit);
    if (message.from !== core.leader) return;
    const nowMs = clock.monotonicMs();
    if (message.type === 'append-request') {
      if (message.commit > Math.min(message.previousIndex, core.commit)) this.#retractHeartbeats();
      this.#appendHeardMs = nowMs;
    }
    this.#heardMs = nowMs;
  }

  applied(): void {
    this.#noteRevision(this.#driver.clock.monotonicMs());
  }

  ticked(): void {
    this.#notes.forgetBefore(this.#loggedRevision);
    this.#noteRevision(this.#driver.clock.monotonicMs());
  }

  /** The last notes must come before the first timestamp, because the state machine takes marks only in their order. */
  delays(input: Input): boolean {
    if (input.type === 'propose' || input.type === 'message') this.#endIfRaised();
    return false;
  }

  turn(): void {
    this.#endIfRaised();
    if (this.#phase !== 'ready') return;
    this.#phase = 'collecting';
    this.#append();
  }

  /**
   * Starts to write the last notes of a lone voter that is about to stop. Its next start commits them. Other leaders leave that
   * to their successors.
   */
  flush(): void {
    const { core, persister, isStopped } = this.#driver;
    if (isStopped || core.configuration.voters.length > 1) return;
    this.#offsetMs = this.#wallClock.ownMs();
    if (this.#append()) persister.flush();
  }

  /**
   * The leader has committed entries without this member. Its heartbeats hid that, because their commit index is capped
   * at what this member's log has.
   */
  #retractHeartbeats(): void {
    if (this.#heardMs === this.#appendHeardMs) return;
    const latest = this.#latest;
    latest.untilMs = Math.min(latest.untilMs, this.#appendHeardMs);
    if (latest.untilMs < latest.fromMs) latest.revision = 0;
    this.#isCurrent = false;
  }

  #endIfRaised(): void {
    if (!this.#timestamps.isOn || !this.#timestamps.isReady) return;
    this.#driver.remove(this);
    this.#offsetMs = this.#timestamps.nowMs() - this.#driver.clock.monotonicMs();
    this.#append();
    this.#latest.revision = 0;
  }

  /** Revision 1 is the empty store, which is not worth an entry. */
  get #loggedRevision(): number {
    return this.#driver.store.times.marks.at(-1)?.revision ?? 1;
  }

  get #hasWork(): boolean {
    const { core, store } = this.#driver;
    return (
      core.role === 'leader' &&
      store.appliedTerm === core.term &&
      this.#latest.revision > this.#loggedRevision &&
      store.versions.clusterVersion >= versionOfKind.markTimes
    );
  }

  #noteRevision(nowMs: MonotonicMs): void {
    const { core, store } = this.#driver;
    const lateThrough = this.#stall.observe();
    const wasCurrent = this.#isCurrent && this.#appliedIndex >= Math.min(core.commit, lateThrough);
    this.#appliedIndex = store.appliedIndex;
    // A busy member always has more to apply, but its clients cannot have seen that for long.
    const dueIndex =
      core.role === 'leader' ? Math.min(core.commit, lateThrough) : Math.max(this.#leaderCommit, core.commit);
    const hasAll = store.appliedIndex >= dueIndex;
    this.#isCurrent = hasAll && core.leader !== null && store.appliedTerm === core.term;
    if (!this.#isCurrent) return;
    this.#note(store.revision, nowMs, wasCurrent);
    const isUnderWay = this.#appended.term === core.term && this.#appended.index > store.appliedIndex;
    if (!this.#hasWork || this.#phase !== 'collecting') this.#dueMs = nowMs + collectMs;
    else if (nowMs >= this.#dueMs && !isUnderWay) void this.#askVoters();
  }

  #note(revision: number, nowMs: MonotonicMs, wasCurrent: boolean): void {
    const latest = this.#latest;
    if (revision === latest.revision) {
      const knownMs = this.#driver.core.role === 'leader' ? this.#stall.upToDateMs : this.#heardMs;
      latest.untilMs = Math.max(latest.untilMs, knownMs);
      return;
    }
    // After a pause of the process, the change may be much older than it seems.
    const hasWatched = wasCurrent && nowMs - latest.untilMs <= this.#driver.electionTimeoutMs;
    if (hasWatched) latest.untilMs = Math.max(latest.untilMs, this.#stall.dueMs);
    if (latest.revision > 0 && (!hasWatched || nowMs - this.#notedMs >= gapMinMs)) {
      this.#notes.add({ revision: latest.revision, dateMs: latest.fromMs });
      this.#notes.add({ revision: latest.revision, dateMs: latest.untilMs });
      this.#notedMs = nowMs;
    }
    latest.revision = revision;
    latest.fromMs = nowMs;
    latest.untilMs = nowMs;
  }

  #unlogged(offsetMs: number): TimeMark[] {
    const { store } = this.#driver;
    const logged = store.times.marks.at(-1)?.revision ?? 0;
    const { revision, fromMs, untilMs } = this.#latest;
    if (revision === 0) return [];
    const notes = [...this.#notes.marks, { revision, dateMs: fromMs }, { revision, dateMs: untilMs }];
    // For the last logged revision, only the end time is new.
    return notes
      .filter((note, at) => note.revision >= logged && notes[at + 1]?.revision !== logged)
      .map((note) => ({ revision: note.revision, dateMs: Math.max(0, Math.ceil(note.dateMs + offsetMs)) }));
  }

  async #askVoters(): Promise<void> {
    const driver = this.#driver;
    this.#phase = 'asking';
    this.#dueMs = driver.clock.monotonicMs() + collectMs;
    const measurement = await this.#wallClock.measure();
    if (measurement !== null) this.#offsetMs = markOffsetMs(measurement);
    this.#phase = measurement === null ? 'collecting' : 'ready';
    driver.wake();
  }

  /** Returns whether it has stepped the core. Notes stay until they are applied, so a lost entry loses nothing. */
  #append(): boolean {
    const driver = this.#driver;
    if (!this.#hasWork) return false;
    const body = { $case: 'markTimes', markTimes: { marks: this.#unlogged(this.#offsetMs) } } as const;
    const data = encodeCommand({ requestId: undefined, body, author: thisMember });
    const input: Input = { type: 'propose', proposals: [{ id: driver.nextProposalId(), data }] };
    if (driver.isDelayed(input)) return false;
    driver.step(input);
    this.#appended = { term: driver.core.term, index: driver.core.state.log.lastIndex };
    return true;
  }
}
