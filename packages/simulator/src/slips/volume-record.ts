import { type MemberId, type RaftCore, toLogIndex } from '@quorate/raft';
import { ancestry, bootstrap, type Leadership, type LogPosition } from './log-position.ts';

const empty: LogPosition = { leadership: bootstrap, index: 0 };

/** What the simulator has seen a member put on one volume. */
export class VolumeRecord {
  memberId: MemberId | null = null;
  /** The latest term that the member has seen. */
  term = 0;
  /** The end of the log, the part of it that the disk has confirmed, and the part of that which is known to be committed. */
  last = empty;
  durable = empty;
  committed = empty;
  /** The voters of each configuration that may be in force. */
  electorates: readonly (readonly MemberId[])[] = [];
  /** The writes that the member knows to be committed, each with an index at which its state machine has it. */
  readonly writes = new Map<string, number>();
  /** The members that its log has ever named, and those of them that a later configuration lacks. */
  readonly namedIds = new Set<MemberId>();
  readonly removedIds = new Set<MemberId>();
  /** Why its member has stopped for a reason that a restart does not change. Null if it has not, since the volume was mounted. */
  refusal: string | null = null;
  /** Whether the member has found that it was set back, and never runs again. */
  isSetBack = false;
  /** The leaders whose entries the log has had, by term. */
  readonly #leaderships = new Map<number, Leadership>();

  /** The record of a copy that is taken now. */
  copy(): VolumeRecord {
    const copy = new VolumeRecord();
    const { memberId, term, last, durable, committed, electorates } = this;
    Object.assign(copy, { memberId, term, last, durable, committed, electorates });
    for (const [key, index] of this.writes) copy.writes.set(key, index);
    for (const [term, leadership] of this.#leaderships) copy.#leaderships.set(term, leadership);
    return copy;
  }

  /** A process has read the disk. A write whose commit that had not recorded is an uncommitted entry again. */
  restored(core: RaftCore): void {
    for (const [key, index] of this.writes) if (index > core.commit) this.writes.delete(key);
    this.stepped(core);
  }

  /** The log has taken entries or a snapshot from this leader. */
  follow(leader: Leadership, core: RaftCore): void {
    for (const each of ancestry(leader))
      if (each.index <= core.state.log.lastIndex) this.#leaderships.set(each.term, each);
  }

  stepped(core: RaftCore): void {
    const { log, persistence } = core.state;
    const at = (index: number): LogPosition => {
      const term = core.termAt(toLogIndex(index));
      // The disk may be behind a snapshot that the member is installing.
      if (term === null) return this.committed;
      return { leadership: this.#leaderships.get(term) ?? bootstrap, index };
    };
    this.term = core.state.term;
    this.last = at(log.lastIndex);
    this.durable = at(persistence.durableIndex);
    this.committed = at(Math.min(core.commit, persistence.durableIndex));
    this.electorates = [
      (core.committedConfiguration ?? core).configuration.voters,
      core.configuration.voters,
    ];
  }
}
