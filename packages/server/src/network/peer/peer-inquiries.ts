import { type LoggedConfiguration, type MemberId, noIndex } from '@quorate/raft';
import { areOfOtherTimelines, type Clock, type Peer, type TimelineHandshake } from '@quorate/replica';
import { type ClusterDescription, type GreetingQuestion, inquire } from './inquiry.ts';
import type { PeerLinks } from './peer-links.ts';

export type PeerInquiriesOptions = {
  readonly clusterId: bigint;
  readonly self: MemberId;
  readonly history: Pick<TimelineHandshake, 'claim'> | undefined;
  readonly links: PeerLinks;
  readonly clock: Clock;
  /** How long a member has to answer, in milliseconds. */
  readonly timeoutMs: number;
};

/**
 * Asks members whether a caller is genuine. Anyone can connect and claim to be a member, but only the member itself
 * answers at its known address. An attacker would need that address or control of the network.
 */
export class PeerInquiries {
  readonly #options: PeerInquiriesOptions;
  readonly #closing = new AbortController();

  constructor(options: PeerInquiriesOptions) {
    this.#options = options;
  }

  /** Asks the peer, at all its URLs, whether it has connected with this greeting. Null if it does not answer. */
  async hasCalled(peer: Peer, greeting: bigint): Promise<boolean | null> {
    const question = { from: this.#options.self, greeting };
    const answers = peer.urls.map(async (url) => {
      const description = await this.#ask(url, question);
      if (description?.memberId !== peer.id) return null;
      return description.isOwnGreeting === true;
    });
    return firstTrue(answers);
  }

  /** Asks each peer for its latest committed configuration. Peers that do not report one are left out. */
  async latestConfigurations(peers: readonly Peer[]): Promise<ReadonlyMap<MemberId, LoggedConfiguration>> {
    const latest = new Map<MemberId, LoggedConfiguration>();
    const ask = async (id: MemberId, url: string): Promise<void> => {
      const committed = (await this.#ask(url, null))?.committed ?? null;
      if (committed !== null && committed.index > (latest.get(id)?.index ?? noIndex))
        latest.set(id, committed);
    };
    await Promise.all(peers.flatMap(({ id, urls }) => urls.map(async (url) => ask(id, url))));
    return latest;
  }

  /** Cancels running inquiries. */
  close(): void {
    this.#closing.abort();
  }

  /** Resolves with null if no member of this cluster and timeline answers at `url`. */
  async #ask(url: string, question: GreetingQuestion | null): Promise<ClusterDescription | null> {
    const { links, clock, timeoutMs, clusterId, history } = this.#options;
    const { signal } = this.#closing;
    try {
      const description = await inquire(url, { links, clock, timeoutMs, signal }, question);
      const isForeign =
        history && description.history && areOfOtherTimelines(history.claim(), description.history);
      return description.clusterId === clusterId && isForeign !== true ? description : null;
    } catch {
      return null;
    }
  }
}

/** Resolves with true as soon as any answer is true. Otherwise resolves with false if any is false, else with null. */
async function firstTrue(answers: readonly Promise<boolean | null>[]): Promise<boolean | null> {
  const { promise, resolve } = Promise.withResolvers<true>();
  const all = Promise.all(
    answers.map(async (each) => {
      const answer = await each;
      if (answer === true) resolve(answer);
      return answer;
    }),
  );
  return Promise.race([promise, all.then((each) => (each.includes(false) ? false : null))]);
}
