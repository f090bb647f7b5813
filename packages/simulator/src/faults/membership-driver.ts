import type { Configuration, MemberId } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import { type MembershipChange, ReplicaError } from '@quorate/replica';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import type { Trace } from '../kernel/trace.ts';
import { urlOfHost } from '../network/host-url.ts';
import type { MembershipFault } from '../plan/fault.ts';
import { returnWipedHost } from './wiped-host.ts';

/** The time limit of a change. */
const patienceMs = 3000;

/**
 * Changes the members of the cluster, as an operator would: one change after the other, requested from any member. It
 * makes no change that would lose the quorum for good, because a cluster cannot recover from that.
 */
export class MembershipDriver {
  readonly #cluster: Cluster;
  readonly #random: RandomStream;
  readonly #trace: Trace;
  #busy = false;

  constructor(parts: { readonly cluster: Cluster; readonly random: RandomStream; readonly trace: Trace }) {
    this.#cluster = parts.cluster;
    this.#random = parts.random;
    this.#trace = parts.trace;
  }

  change(fault: MembershipFault): void {
    const running = this.#cluster.usable.filter(({ replica }) => replica !== null);
    if (this.#busy || running.length === 0) {
      return;
    }
    const asked = this.#random.pick(running);
    const configuration = asked.replica?.status().configuration;
    if (configuration === undefined) {
      return;
    }
    const plan = this.#plan(fault.change, configuration);
    if (plan !== null) {
      void this.#make(asked, plan);
    }
  }

  #plan(change: MembershipFault['change'], current: Configuration): Plan | null {
    switch (change) {
      case 'add':
      case 'add-learner':
        return this.#addition(change === 'add');
      case 'promote': {
        const [id] = this.#random.shuffled(current.learners);
        return id === undefined ? null : { changes: [{ kind: 'promote', id }], host: null };
      }
      case 'remove':
        return this.#removal(current, 1);
      case 'remove-two':
        return this.#removal(current, 2);
      case 'swap': {
        const [learner] = this.#random.shuffled(current.learners);
        const [voter] = this.#random.shuffled(current.voters);
        if (learner === undefined || voter === undefined || !this.#leavesQuorum(current, [voter])) {
          return null;
        }
        return {
          changes: [
            { kind: 'promote', id: learner },
            { kind: 'remove', id: voter },
          ],
          host: null,
        };
      }
      case 'lose':
        return this.#loss(current);
      case 'wipe':
        this.#wipe(current);
        return null;
    }
  }

  #addition(becomesVoter: boolean): Plan | null {
    const host = this.#cluster.reserveHost();
    if (host === null) {
      return null;
    }
    const peerUrls = [urlOfHost(host)];
    return { changes: [{ kind: 'add', name: `n${host + 1}`, peerUrls, becomesVoter }], host };
  }

  #removal(current: Configuration, count: number): Plan | null {
    const ids = this.#random.shuffled([...current.voters, ...current.learners]).slice(0, count);
    if (ids.length < count || !this.#leavesQuorum(current, ids)) {
      return null;
    }
    return { changes: ids.map((id) => ({ kind: 'remove', id })), host: null };
  }

  /** Loses a disk for good, and replaces its member by a new one with another id. */
  #loss(current: Configuration): Plan | null {
    const member = this.#dispensable(current);
    const addition = member && this.#addition(true);
    if (member === null || addition === null) {
      return null;
    }
    this.#cluster.lose(member);
    return { ...addition, changes: [{ kind: 'remove', id: member.identity.id }, ...addition.changes] };
  }

  /** Only a member that is known to have run is told from one that starts late (docs/decisions/0016). */
  #wipe(current: Configuration): void {
    const cluster = this.#cluster;
    const former = this.#dispensable(current);
    if (former === null || cluster.isLost(former)) return;
    const isKnown = cluster.usable.every(
      (member) => member.describe()?.started.includes(former.identity.id) === true,
    );
    const spare = isKnown ? cluster.reserveHost() : null;
    if (spare === null) return;
    cluster.lose(former);
    // Nobody handles a rejection, so that the run is judged to have failed.
    void returnWipedHost({ cluster, random: this.#random, trace: this.#trace, former, spare });
  }

  /** A random voter, if the cluster keeps its quorum without it. */
  #dispensable({ voters }: Configuration): SimulatedMember | null {
    const [id = null, ...others] = this.#random.shuffled(voters);
    const isSafe = this.#cluster.isSettled && this.#cluster.isQuorum(others, voters.length);
    return isSafe ? this.#cluster.memberOf(id) : null;
  }

  #leavesQuorum({ voters }: Configuration, removed: readonly MemberId[]): boolean {
    const left = voters.filter((id) => !removed.includes(id));
    return left.length > 0 && this.#cluster.isQuorum(left, left.length);
  }

  async #make(asked: SimulatedMember, { changes, host }: Plan): Promise<void> {
    const { replica, clock } = asked;
    if (replica === null || clock === null) {
      return;
    }
    this.#busy = true;
    const { life } = asked;
    // If the process dies, there is no answer.
    this.#cluster.afterMs(patienceMs, () => {
      if (asked.life !== life) {
        this.#busy = false;
      }
    });
    const names = changes.map((change) => change.kind).join(' and ');
    this.#trace.story('operator', `asks ${asked.identity.name} to ${names}`);
    try {
      const call = { deadlineMs: clock.monotonicMs() + patienceMs };
      const { added } = await replica.changeMembership(changes, call);
      this.#trace.story('operator', `is told that it was done: ${names}`);
      const [id] = added;
      if (id !== undefined && host !== null) {
        const isLearner = changes.some((change) => change.kind === 'add' && !change.becomesVoter);
        this.#cluster.join(host, id, isLearner);
      }
    } catch (error) {
      if (!(error instanceof ReplicaError)) {
        throw error; // Nobody handles it, so that the run is judged to have failed.
      }
      this.#trace.story('operator', `is told that it was not done: ${error.code}`);
    }
    this.#busy = false;
  }
}

/** `host` is reserved for the added member. Null if no member is added. */
type Plan = { readonly changes: readonly MembershipChange[]; readonly host: number | null };
