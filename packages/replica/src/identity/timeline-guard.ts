import type { StaleReport } from '@quorate/protocol';
import { logged, type Wording } from '@quorate/text';
import { peerProblemPhrases } from '@quorate/text/findings';
import {
  type Input,
  type MemberId,
  membersOf,
  type Message,
  type MonotonicMs,
  type Output,
  type RaftCore,
  toLogIndex,
} from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import { PeerCallError } from '../peers/peer-call.ts';
import { ReplicaError } from '../replica-error.ts';
import { explainTimelines } from './explain-timelines.ts';
import {
  areOfOtherTimelines,
  hasLostWrites,
  type HistoryClaim,
  lacksEntry,
  type StampedMessage,
  wouldSplice,
} from './history-claim.ts';
import type { OwnTimeline } from './own-timeline.ts';

/** A member that has met another timeline waits this many election timeouts for its first leader. */
const leaderlessTimeouts = 5;

/** Members of another branch retry connecting every second. This wait lets them learn what this member has. */
const branchWaitMinMs = 3_000;

/** The part of `StaleAlarm` that the guard needs. */
type Alarm = { report(report: StaleReport): void };

/** A peer of another timeline. The summary of its data is null until the peer has answered the request for it. */
type Foreigner = { readonly claim: HistoryClaim; readonly summary: string | null };

/**
 * Keeps the messages of other timelines from the core, and stops a member that is left without peers of its own timeline.
 * DESIGN.md, "Timelines", has the rules.
 */
export class TimelineGuard implements Feature {
  readonly #driver: Driver;
  readonly #own: OwnTimeline;
  readonly #alarm: Alarm;
  readonly #foreign = new Map<MemberId, Foreigner>();
  #foreignSinceMs: MonotonicMs = 0;
  #hasHadLeader = false;
  #isRecorded: boolean;

  constructor(driver: Driver, own: OwnTimeline, alarm: Alarm) {
    this.#alarm = alarm;
    this.#driver = driver;
    this.#own = own;
    const directory = driver.options.data.directory;
    this.#isRecorded = directory.identity.history !== undefined;
  }

  /** See `TimelineHandshake.met`. */
  met(peer: MemberId, summary: string, claim: HistoryClaim): void {
    if (this.#driver.isStopped) return;
    const isNews = (this.#foreign.get(peer)?.summary ?? null) === null;
    this.#note(peer, { claim, summary });
    if (!isNews) return;
    const name = this.#driver.nameOf(peer);
    const branch =
      claim.id === this.#own.claim.id
        ? ', which has branched off this one on old copies of the data directories'
        : '';
    const message = `${name} ${peerProblemPhrases.otherTimeline}${branch}, and takes no part in this cluster: it has ${summary}; this member has ${this.#own.summary() ?? 'not read its log yet'}. See docs/operating/troubleshooting.md#two-histories`;
    this.#driver.logger.error(...logged({ standing: standingOf(peer) }, message));
  }

  drops(message: StampedMessage): boolean {
    const { history: sender, from } = message;
    if (sender === undefined) return false;
    const own = this.#own.claim;
    // The usual case: both logs end in the same term of one leader.
    if (sender.id === own.id && sender.lineage?.starts.at(-1)?.id === own.lineage?.starts.at(-1)?.id) {
      if (this.#foreign.size > 0) this.#forget(from);
      return false;
    }
    const { core } = this.#driver;
    const termAt = (index: number): number | null => core.termAt(toLogIndex(index));
    const lacksCommit = lacksEntry(sender, own, core.commit);
    // A leader has all committed entries (Raft, section 5.4.3), unless it was elected by members that had forgotten
    // them.
    const isFalseLeader = lacksCommit && leaderMessages.has(message.type) && message.term >= core.term;
    if (isFalseLeader) this.#hasHadLeader = false;
    if (
      isFalseLeader ||
      areOfOtherTimelines(own, sender) ||
      (!own.isCommitted && wouldSplice(message, sender, own, termAt))
    ) {
      this.#suspect(from, sender);
      return true;
    }
    if (sender.id === own.id) {
      if (!lacksCommit) this.#forget(from);
      return false;
    }
    // The sender lacks a committed entry, so in this timeline it cannot be elected, or was deposed (Raft, section 5.4.1).
    if (!own.isCommitted || !couldLead(message, core)) return false;
    if (message.type === 'heartbeat-request' && core.commit >= own.index) this.#suspect(from, sender);
    return true;
  }

  /**
   * The core refuses a leader whose log contradicts this member's committed entries. If this member has no history id,
   * those entries can come from another bootstrap.
   */
  refused({ type, from, history }: StampedMessage): void {
    const hasEntries = type === 'append-request' || type === 'snapshot-request';
    if (hasEntries && history?.isCommitted === true && history.id !== this.#own.claim.id)
      this.#suspect(from, history);
  }

  stamps(input: Input, output: Output): void {
    this.#own.stepped(this.#driver.core, input, output);
    const { claim } = this.#own;
    const { messages, messagesAfterPersist } = output;
    if (messages.length > 0) stamp(messages, claim);
    if (messagesAfterPersist.length > 0) stamp(messagesAfterPersist, claim);
    if (claim.isCommitted && !this.#isRecorded) this.#record();
  }

  /** Followers send each other no messages, but a greeting compares the timelines too. */
  connected(peer: MemberId): void {
    this.#forget(peer);
  }

  ticked(nowMs: MonotonicMs): void {
    const { core, electionTimeoutMs } = this.#driver;
    this.#hasHadLeader ||= core.leader !== null;
    if (this.#foreign.size === 0) return;
    const members = core.configurations.flatMap(({ configuration }) => membersOf(configuration));
    // A joining member has no configuration yet.
    if (members.length > 0)
      for (const peer of this.#foreign.keys()) if (!members.includes(peer)) this.#forget(peer);
    if (this.#foreign.size === 0) return;
    if (core.leader !== null) return this.#reportLostWrites();
    const { voters } = core.configuration;
    const isOutvoted =
      voters.length > 0 && voters.filter((id) => this.#foreign.has(id)).length * 2 >= voters.length;
    const waitMs = Math.max(leaderlessTimeouts * electionTimeoutMs, this.#isBranch ? branchWaitMinMs : 0);
    const hasWaited = nowMs - this.#foreignSinceMs >= waitMs;
    const mustStop = hasWaited ? isOutvoted || !this.#hasHadLeader : isOutvoted && !this.#isBranch;
    const explanation = mustStop ? this.#explain() : null;
    if (explanation !== null) this.#driver.fail(new ReplicaError('other-history', explanation));
  }

  /** Whether the other timelines have this member's history id. */
  get #isBranch(): boolean {
    return [...this.#foreign.values()].every(({ claim }) => claim.id === this.#own.claim.id);
  }

  #reportLostWrites(): void {
    for (const [memberId, { claim, summary }] of this.#foreign) {
      const own = summary !== null && hasLostWrites(claim, this.#own.claim) ? this.#own.summary() : null;
      if (own === null) continue;
      const name = this.#driver.nameOf(memberId);
      const termId = claim.lineage?.starts.findLast(({ index }) => index <= claim.durableCommit)?.id ?? 0n;
      this.#alarm.report({
        id: `member ${memberId.toString(16)} term ${termId.toString(16)}`,
        memberId,
        description: `the member ${name} has acknowledged writes that this cluster lacks, as when members have run on old copies of their data directories. ${name} has ${summary}; the cluster has ${own}`,
      });
    }
  }

  /**
   * Writes the id to the identity file before this step's entries are written and acknowledged. The log's own commit
   * index reaches the disk later, and after a crash the id would look like one that a leader may replace.
   */
  #record(): void {
    this.#isRecorded = true;
    const { persister, options } = this.#driver;
    const { id, index } = this.#own.claim;
    const write = async (): Promise<void> =>
      options.data.directory.changeIdentity((identity) => ({ ...identity, history: { id, index } }));
    persister.exclusive(write).catch((error: unknown) => {
      if (!this.#driver.isStopped) this.#driver.fail(error);
    });
  }

  /**
   * Notes a peer whose message shows another timeline. Such a peer refuses any call with a summary of its data, so a
   * ping fetches that summary.
   */
  #suspect(peer: MemberId, claim: HistoryClaim): void {
    const known = this.#foreign.get(peer);
    this.#note(peer, { claim, summary: known?.summary ?? null });
    if (known !== undefined) return;
    const { clock, electionTimeoutMs } = this.#driver;
    const describe = (error: unknown): void => {
      const refusal = error instanceof PeerCallError ? error.refusal : null;
      const summary = refusal?.code === 'other-history' ? refusal.message : 'another history';
      const foreigner = this.#foreign.get(peer);
      if (foreigner !== undefined) this.met(peer, summary, foreigner.claim);
    };
    const call = { deadlineMs: clock.monotonicMs() + electionTimeoutMs };
    this.#driver.callPeer(peer, { type: 'ping' }, call).then(describe, describe);
  }

  #note(peer: MemberId, foreigner: Foreigner): void {
    if (this.#foreign.size === 0) this.#foreignSinceMs = this.#driver.clock.monotonicMs();
    this.#foreign.set(peer, foreigner);
  }

  #forget(peer: MemberId): void {
    if (!this.#foreign.delete(peer)) return;
    const message = `${this.#driver.nameOf(peer)} is no longer a member with another history`;
    this.#driver.logger.info({ resolved: standingOf(peer) }, message);
  }

  /** Null while a summary is still to come. */
  #explain(): Wording | null {
    const own = this.#own.summary();
    const others = [...this.#foreign].flatMap(([peer, { summary }]) =>
      summary === null ? [] : [{ holder: this.#driver.nameOf(peer), summary }],
    );
    if (own === null || others.length < this.#foreign.size) return null;
    const holder = this.#driver.options.data.directory.path;
    return explainTimelines({ holder, summary: own }, others, this.#isBranch);
  }
}

function standingOf(peer: MemberId): string {
  return `history-${peer.toString(16)}`;
}

/**
 * Whether the core could vote for the sender, or follow it. Other messages must reach the core, which refuses them
 * itself: if the core never saw their terms or answered them, a candidate with a stale log could keep a higher term and
 * prevent every election.
 */
function couldLead(message: Message, core: RaftCore): boolean {
  const { type, term } = message;
  if (type === 'pre-vote-request' || type === 'vote-request') {
    const { lastIndex } = core.state.log;
    const lastTerm = core.termAt(lastIndex) ?? 0;
    return message.lastTerm > lastTerm || (message.lastTerm === lastTerm && message.lastIndex >= lastIndex);
  }
  return leaderMessages.has(type) && term >= core.term;
}

const leaderMessages: ReadonlySet<Message['type']> = new Set([
  'append-request',
  'heartbeat-request',
  'snapshot-request',
  'timeout-now',
]);

function stamp(messages: readonly StampedMessage[], claim: HistoryClaim): void {
  for (const message of messages) message.history = claim;
}
