import assert from 'node:assert/strict';
import type { MemberId } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import { ReplicaError } from '@quorate/replica';
import { type Admission, admit, type Asked, decideStart } from '@quorate/replica/internal';
import type { Cluster } from '../cluster/cluster.ts';
import { clusterId, type SimulatedMember } from '../cluster/simulated-member.ts';
import type { Trace } from '../kernel/trace.ts';
import { hostOfUrl, urlOfHost } from '../network/host-url.ts';

const timeoutMs = 1000;
const retryMs = 200;

type WipedHostParts = {
  readonly cluster: Cluster;
  readonly random: RandomStream;
  readonly trace: Trace;
  /** The member whose data is gone. */
  readonly former: SimulatedMember;
  /** The unused host whose engine takes the place of the lost one. */
  readonly spare: number;
};

/** A host whose data is lost or damaged. It returns as a new member by the decisions of a server, over the faulty network. */
export class WipedHost {
  readonly #parts: WipedHostParts;

  constructor(parts: WipedHostParts) {
    this.#parts = parts;
  }

  /** Resolves when the new member has started. Rejects if it would run with its old id, or bootstrap a cluster. */
  async return(): Promise<void> {
    const { cluster, random, trace, former, spare } = this.#parts;
    const { host, name, id: memberId } = former.identity;
    const peerUrl = urlOfHost(host);
    const ids = { clusterId, memberId };
    let isDamaged = random.chance(0.5);
    const { history } = former;
    const isInitialMember = !isDamaged && memberId === BigInt(host + 1);
    let admittedAs: MemberId | null = null;
    cluster.returning.add(name);
    for (;;) {
      // The process restarts at times, and forgets its admission.
      if (random.chance(0.1)) admittedAs = null;
      const urls = new Set(cluster.members.map(({ identity }) => urlOfHost(identity.host)));
      const decision = await decideStart({
        ...{ name, peerUrl, admittedAs, heardOf: 0 },
        others: [...urls].filter((url) => url !== peerUrl),
        initialMember: isInitialMember ? ids : null,
        former: isDamaged ? { ...ids, ...(history && { history }) } : null,
        ask: async (url) => this.#ask(url),
      });
      if (decision.kind === 'join') {
        assert.equal(
          cluster.memberOf(decision.joined.memberId),
          null,
          `${name} joins with an id that has run`,
        );
        trace.story(name, 'returns as a new member');
        cluster.returning.delete(name);
        cluster.rejoin(host, decision.joined, spare);
        return;
      }
      if (decision.kind === 'apply') {
        admittedAs = (await this.#apply(random.pick(decision.urls), decision.admission)) ?? admittedAs;
      } else if (decision.kind === 'other-history' && history === undefined) {
        trace.story(name, 'has damaged data without a history id, which the operator moves away');
        isDamaged = false;
      } else {
        assert(decision.kind === 'wait', `${name} decides ${decision.kind} beside its cluster`);
        trace.story(name, String(decision.reason));
      }
      await new Promise<void>((resolve) => {
        cluster.afterMs(retryMs, resolve);
      });
    }
  }

  async #ask(url: string): Promise<Asked> {
    const description = await this.#call(url, async (member) => member.describe());
    return description === null ? { url, problem: 'no answer', isUnknown: false } : { url, description };
  }

  async #apply(url: string, admission: Admission): Promise<MemberId | null> {
    return this.#call(url, async ({ replica, release, identity }) => {
      if (replica === null || release === 'old') return null;
      try {
        return await admit(replica, admission, { deadlineMs: replica.clock.monotonicMs() + timeoutMs });
      } catch (error) {
        if (!(error instanceof ReplicaError)) throw error;
        this.#parts.trace.story(identity.name, `cannot admit ${admission.name}: ${error.code}`);
        return null;
      }
    });
  }

  /** Null if the request or the answer is lost or late. A late request still takes effect. */
  async #call<Answer>(
    url: string,
    work: (member: SimulatedMember) => Promise<Answer>,
  ): Promise<Answer | null> {
    const { cluster, former } = this.#parts;
    const { paths } = cluster.network;
    const [here, there] = [former.identity.host, hostOfUrl(url)];
    const { promise, resolve } = Promise.withResolvers<Answer | null>();
    const send = (from: number, to: number, arrive: () => void): void => {
      if (!paths.isBlocked(from, to)) cluster.afterMs(paths.delayUs(from, to) / 1000, arrive);
    };
    const answer = (value: Answer | null): void => send(there, here, () => resolve(value));
    cluster.afterMs(timeoutMs, () => resolve(null));
    send(here, there, () => {
      const member = cluster.at(there);
      if (member === undefined || member.life === null) answer(null);
      else member.life.after(0, () => void work(member).then(answer));
    });
    return promise;
  }
}
