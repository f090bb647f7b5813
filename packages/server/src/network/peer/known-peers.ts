import { type LoggedConfiguration, type LogIndex, type MemberId, noIndex } from '@quorate/raft';
import type { Peer } from '@quorate/replica';

/**
 * Knows where the other members are. Decision 0021 has the rule.
 *
 * The log says where they are. Members may have been added, or have moved, while this one was away. So a member in the
 * log can tell of a later configuration. This counts in addition to the log, so that it cannot hide a member. It counts
 * until the log has that configuration, or until the member that has told it is no longer in the log.
 */
export class KnownPeers {
  readonly #self: bigint;
  readonly #initialUrls: readonly string[];
  #inLog: readonly Peer[] = [];
  #asOf: LogIndex = noIndex;
  /** The later configurations, by the member in the log that has told each. */
  readonly #later = new Map<MemberId, LoggedConfiguration>();
  /** The last URLs at which members were since this one started, and are no more. */
  readonly #formerUrls = new Set<string>();

  /** `initialUrls` are URLs of members that may have been removed before this one started. */
  constructor(self: bigint, initialUrls: readonly string[]) {
    this.#self = self;
    this.#initialUrls = initialUrls;
  }

  /** Sets the peers in the log, and the log index of its last committed configuration. */
  setLog(peers: readonly Peer[], asOf: LogIndex): void {
    const before = this.#urls;
    this.#inLog = peers;
    this.#asOf = asOf;
    const ids = new Set(peers.map(({ id }) => id));
    for (const [teller, { index }] of this.#later) {
      if (index <= asOf || !ids.has(teller)) this.#later.delete(teller);
    }
    const now = new Set(this.#urls);
    for (const url of before) if (!now.has(url)) this.#formerUrls.add(url);
    for (const url of this.#formerUrls) {
      if (this.#formerUrls.size <= formerUrlsMax) break;
      this.#formerUrls.delete(url);
    }
  }

  /** A member in the log has told the latest configuration that it knows. Returns whether it is later than the log. */
  hear(teller: MemberId, told: LoggedConfiguration): boolean {
    const isLater = told.index > this.#asOf && this.#inLog.some(({ id }) => id === teller);
    if (isLater) this.#later.set(teller, told);
    return isLater;
  }

  /** The peers in the log. Only they are asked for a later configuration. */
  get inLog(): readonly Peer[] {
    return this.#inLog;
  }

  /** All peers, each with the URLs in the log first. */
  get all(): readonly Peer[] {
    const urlsById = new Map(this.#inLog.map(({ id, urls }) => [id, new Set(urls)]));
    for (const { configuration } of this.#later.values()) {
      for (const { id, peerUrls } of configuration.addresses.slice(0, toldMembersMax)) {
        if (id === this.#self) continue;
        const urls = urlsById.get(id) ?? new Set();
        for (const url of peerUrls.slice(0, toldUrlsMax)) urls.add(url);
        urlsById.set(id, urls);
      }
    }
    return [...urlsById].map(([id, urls]) => ({ id, urls: [...urls] }));
  }

  /**
   * The URLs of all members that this one knows or has known. Only their owners may say anything. So a removed member
   * hears that it was removed.
   */
  get everyUrl(): readonly string[] {
    return [...new Set([...this.#urls, ...this.#formerUrls, ...this.#initialUrls])];
  }

  get #urls(): readonly string[] {
    return this.all.flatMap(({ urls }) => urls);
  }
}

/** The most members, and the most URLs of each, that one member can tell of. No cluster has more. */
const toldMembersMax = 16;
const toldUrlsMax = 4;

const formerUrlsMax = 64;
