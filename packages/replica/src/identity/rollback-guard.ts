import { versionOfKind } from '@quorate/kv';
import { advice, carryAdvice, type Wording } from '@quorate/text';
import {
  formatMemberId,
  type Input,
  type LogIndex,
  type MemberId,
  type Message,
  type Output,
  toLogIndex,
} from '@quorate/raft';
import { type DataDirectory, StorageError } from '@quorate/storage';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import type { PeerEvents } from '../peers/peer-transport.ts';
import { type HistoryClaim, lacksEntry, type StampedMessage } from './history-claim.ts';
import { termIdAt } from './lineage.ts';
import type { OwnTimeline } from './own-timeline.ts';

/**
 * More than any cluster has members. At this number all claims are forgotten, which discards those of removed members.
 */
const peersMax = 64;

/**
 * An initial member publishes itself only after it has a leader's first entry, so a published member has had at least
 * this index. A peer's greeting tells an empty directory that its member has published before. But a peer that has just
 * started accepts the connection before it has applied the publication, so its messages also carry this index. A member
 * that joined later may publish with an empty log, so only unpublished directories act on this index.
 */
const publishedIndex = 2;

/**
 * Detects that this member's disk was rolled back, for example to a snapshot of its virtual machine. The member has
 * then forgotten entries and maybe votes (Raft, figure 2: "persistent state"), so it is treated like a member with a
 * damaged log. Each member remembers the last committed entry that each peer has had on disk, and sends that index in
 * its messages to the peer.
 */
export class RollbackGuard implements Feature {
  readonly #driver: Driver;
  readonly #own: OwnTimeline;
  readonly #membership: Pick<PeerEvents, 'knownBefore'>;
  /** The claim with the highest `durableCommit` from each peer. */
  readonly #heard = new Map<MemberId, HistoryClaim>();
  /** Writes the loss to the identity file, and then stops the member. */
  #stopping: Promise<void> | null = null;

  constructor(driver: Driver, own: OwnTimeline, membership: Pick<PeerEvents, 'knownBefore'>) {
    this.#driver = driver;
    this.#own = own;
    this.#membership = membership;
  }

  /** `TimelineGuard` runs first, so the message belongs to this member's timeline. */
  drops(message: StampedMessage): boolean {
    if (this.#stopping !== null) return true;
    const { from, history, receiverCommit = 0 } = message;
    const isMissing = receiverCommit > this.#driver.core.state.log.lastIndex;
    if (isMissing && (receiverCommit > publishedIndex || this.#isUnpublished)) {
      if (history === undefined || this.#isPrefixOf(history)) this.#lose(from, toLogIndex(receiverCommit));
      return true;
    }
    const known = this.#heard.get(from);
    if (history !== undefined && (history.id !== known?.id || history.durableCommit > known.durableCommit)) {
      if (known === undefined && this.#heard.size >= peersMax) this.#heard.clear();
      // A late message must not replace the claim of a member that knows the id.
      if (known?.id !== this.#own.claim.id || history.id === known.id) this.#heard.set(from, history);
    }
    return false;
  }

  stamps(_input: Input, { messages, messagesAfterPersist }: Output): void {
    if (messages.length > 0) for (const message of messages) this.#stamp(message);
    if (messagesAfterPersist.length > 0) for (const message of messagesAfterPersist) this.#stamp(message);
  }

  async close(): Promise<void> {
    await this.#stopping;
  }

  get #isUnpublished(): boolean {
    return this.#driver.options.data.directory.identity.unpublished === true;
  }

  /**
   * Whether the peer has committed all that this member has. Only then may this member's data be replaced: otherwise
   * this member may have the real data, and the peer may remember an old copy that ran in its place.
   */
  #isPrefixOf(peer: HistoryClaim): boolean {
    const { commit } = this.#driver.core;
    return (
      this.#isUnpublished || (peer.durableCommit >= commit && !lacksEntry(peer, this.#own.claim, commit))
    );
  }

  #stamp(message: StampedMessage): void {
    const heard = this.#heard.get(message.to);
    const claimed = heard?.id === this.#own.claim.id ? heard.durableCommit : 0;
    const hasMore = claimed < publishedIndex && this.#driver.store.memberAttributes().has(message.to);
    const told = hasMore ? publishedIndex : claimed;
    // The commit index in a heartbeat is at most what the receiver has acknowledged.
    const hadIndex = message.type === 'heartbeat-request' ? Math.max(told, message.commit) : told;
    if (hadIndex > impliedIndex(message)) message.receiverCommit = hadIndex;
  }

  #lose(witness: MemberId, lostIndex: LogIndex): void {
    const { options, core } = this.#driver;
    const directory = options.data.directory;
    // The directory is new, so the member has run before with another directory.
    if (this.#isUnpublished) return this.#membership.knownBefore(witness);
    const { memberId } = options;
    const [peerUrl = 'URL'] = core.configuration.addresses.find(({ id }) => id === memberId)?.peerUrls ?? [];
    const name = this.#driver.nameOf(memberId);
    const remedy = advice`. ${{ kind: 'replace-member', id: formatMemberId(memberId), name, peerUrl }}`;
    const stop = (error: unknown): void => this.#driver.fail(error);
    // Without the record, a later leader would take the member for one that is only behind.
    const termId = termIdAt(this.#own.lineage.current, core.commit);
    const hasTermIds = termId !== null && directory.formatVersion >= versionOfKind.startTerm;
    const kept = hasTermIds && { keptEntry: { index: core.commit, termId } };
    const recorded = directory.changeIdentity((identity) => ({ ...identity, lostIndex, ...kept }));
    this.#stopping = recorded.then(() => stop(rolledBack(directory, lostIndex, remedy)), stop);
  }
}

/**
 * A receiver without the previous entry rejects an append. So `receiverCommit` can be left out up to that index, which
 * lets all followers get the same bytes.
 */
function impliedIndex(message: Message): number {
  return message.type === 'append-request' ? message.previousIndex : 0;
}

/** Throws a StorageError `damaged` if an earlier run has found that the directory was set back. */
export function refuseRolledBack(directory: DataDirectory): void {
  const lostIndex = directory.identity.lostIndex;
  if (lostIndex !== undefined) throw rolledBack(directory, lostIndex, '');
}

function rolledBack(directory: DataDirectory, lostIndex: number, remedy: Wording): StorageError {
  const file = directory.logDirectory;
  const reason = `it had entry ${lostIndex}, and has lost it: the disk was set back to an earlier state, such as a snapshot of a virtual machine`;
  const message = advice`${file} is damaged: ${reason}. The member must not run with this data${remedy}`;
  return carryAdvice(new StorageError('damaged', String(message), { file, reason }), message);
}
