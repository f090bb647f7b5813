import { type LoggedConfiguration, type LogIndex, type MemberId, noIndex } from '@quorate/raft';
import type { Peer } from '@quorate/replica';

/**
 * Tracks the URLs of the other members. Decision 0021 has the rule.
 *
 * The URLs come from the log. But members may have been added, or have moved, while this member was offline. So a peer
 * in the log can report a later configuration. A reported configuration only adds to the log, so that it cannot hide a
 * member. It counts until the log has that configuration, or until the reporting peer is no longer in the log.
 */
export class KnownPeers {
  readonly #self: bigint;
  readonly #initialUrls: readonly string[];
  #inLog: readonly Peer[] = [];
  #asOf: LogIndex = noIndex;
  /** The configurations that are later than the log, keyed by the peer that has reported each. */
  readonly #later = new Map<MemberId, LoggedConfiguration>();
  /** The most recent URLs that members have left since this member started. */
  readonly #formerUrls = new Set<string>();

  /** `initialUrls` are URLs of members that may have been removed before this member started. */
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

  /**
   * Records the latest configuration that `teller` reports, if `teller` is in the log and the configuration is later
   * than the log. Returns whether it was recorded.
   */
  hear(teller: MemberId, told: LoggedConfiguration): boolean {
    const isLater = told.index > this.#asOf && this.#inLog.some(({ id }) => id === teller);
    if (isLater) this.#later.set(teller, told);
    return isLater;
  }

  /** The peers in the log. Only they are asked for a later configuration. */
  get inLog(): readonly Peer[] {
    return this.#inLog;
  }

  /** All peers, from the log and from reported configurations. Each peer's URLs from the log come first. */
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
   * The URLs of all members that this member knows or has known. Only callers with a certificate for one of these URLs
   * may send a Hello. Former members are included, so that a removed member learns of its removal.
   */
  get everyUrl(): readonly string[] {
    return [...new Set([...this.#urls, ...this.#formerUrls, ...this.#initialUrls])];
  }

  get #urls(): readonly string[] {
    return this.all.flatMap(({ urls }) => urls);
  }
}

/** The most members, and the most URLs per member, to take from a reported configuration. No cluster has more. */
const toldMembersMax = 16;
const toldUrlsMax = 4;

const formerUrlsMax = 64;
