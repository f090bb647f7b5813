import { PutRequest } from '@quorate/protocol';
import { membersOf } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import { type Call, type Replica, servedVersionMin } from '@quorate/replica';
import { highestVersion } from '../checkers/cluster-versions.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Report } from '../cluster/run-observer.ts';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { Release, UpgradeFault } from '../plan/fault.ts';
import type { RunPlan } from '../plan/plan.ts';
import { toBytes } from '../workload/requests.ts';
import { MemberCaller } from './member-caller.ts';
import { emptyWrite, newerCommands } from './newer-commands.ts';

const name = 'operator';
/** The pause between attempts, and the mean one between the operator's commands. */
const pauseMs = 100;
/** The version that allows the wall-clock time which today's code adds to a put with a TTL. */
const ttlVersion = 4;
/** What the last steps may take besides the delay: a time, and a number of election timeouts. */
const boundMs = 10_000;
const boundElectionTimeouts = 20;

/** Takes the cluster from its bootstrap to the highest version, as its servers and its operator would. */
export class UpgradeDriver {
  readonly figures = { upgrades: 0, rollbacks: 0, raisedUnderFaults: 0 };
  readonly #plan: RunPlan;
  readonly #trace: Trace;
  readonly #cluster: Cluster;
  readonly #random: RandomStream;
  readonly #caller: MemberCaller;
  readonly #versions: { readonly isRaised: boolean } | null;
  #stage: 'bootstrapping' | 'upgrading' | 'upgraded' = 'bootstrapping';
  #progress: 'unchecked' | 'checking' | 'shown' = 'unchecked';

  constructor(parts: {
    readonly plan: RunPlan;
    readonly kernel: Kernel;
    readonly trace: Trace;
    readonly cluster: Cluster;
    readonly random: RandomStream;
    readonly versions: { readonly isRaised: boolean } | null;
  }) {
    this.#plan = parts.plan;
    this.#trace = parts.trace;
    this.#cluster = parts.cluster;
    this.#random = parts.random;
    this.#versions = parts.versions;
    this.#caller = new MemberCaller({ ...parts, name });
  }

  /** Waits until a member has published itself, so that the cluster is no longer new. Nobody is upgraded before that. */
  start(): void {
    const isBootstrapped = this.#cluster.members.some(
      ({ store }) => store !== null && !store.isInstalling && store.memberAttributes().size > 0,
    );
    if (!isBootstrapped) return this.#caller.after(pauseMs, () => this.start());
    this.#stage = 'upgrading';
    const { old = servedVersionMin } = this.#plan.versions ?? {};
    if (old < servedVersionMin) this.#writeOldData(1);
    if (old === 1) this.#tryNewerCommand();
  }

  /** The release with which a member joins. */
  releaseOf(host: number): Release {
    if (this.#stage === 'upgrading') return this.#plan.versions?.joining[host] ?? 'new';
    return this.#stage === 'bootstrapping' && this.#plan.versions !== undefined ? 'old' : 'new';
  }

  inject(fault: UpgradeFault): void {
    if (this.#stage === 'bootstrapping') return this.#caller.after(pauseMs, () => this.inject(fault));
    if (this.#stage !== 'upgrading') return;
    if (fault.kind === 'raise') {
      if (this.#plan.versions?.isHeld === true) return;
      return this.#ask('to raise the version', async (replica, call) => {
        const { talk = null } = this.#cluster.memberOf(replica.status().memberId) ?? {};
        await talk?.request(async () => replica.clusterVersion.raise(call));
      });
    }
    const member = this.#cluster.at(fault.target);
    if (member === undefined || member.release === fault.to) return;
    const { talk } = member;
    if (!fault.afterAnswer || talk === null) return this.#restart(member, fault.to, fault.downMs);
    talk.pinged = () => {
      talk.pinged = null;
      const answerMs = this.#plan.network.delayMeanUs / 1000;
      this.#caller.after(this.#random.exponential(answerMs), () => this.#restart(member, fault.to, 0));
    };
  }

  /** Upgrades the remaining members and ends all holds, at the end of the faults. */
  stop(): void {
    if (this.#plan.versions === undefined) return;
    if (this.#stage === 'bootstrapping') return this.#caller.after(pauseMs, () => this.stop());
    this.#stage = 'upgraded';
    if (this.#versions?.isRaised === true) this.figures.raisedUnderFaults = 1;
    for (const member of this.#cluster.members) {
      if (member.release !== 'new') this.#change(member, 'new');
    }
  }

  /**
   * Checks progress, once all members serve again: the version must rise by itself within a bound, and sessions must
   * work then. Call it until it returns true.
   */
  finish(report: Report): boolean {
    const { versions, tickMs, electionTimeoutTicks } = this.#plan;
    if (versions === undefined) return true;
    if (this.#progress === 'unchecked') {
      this.#progress = 'checking';
      this.#finish();
      const limitMs = boundMs + boundElectionTimeouts * tickMs * electionTimeoutTicks + 3 * versions.delayMs;
      this.#caller.after(limitMs, () => {
        if (this.#progress === 'shown') return;
        const what = this.#isMarked ? 'sessions did not work' : 'not all directories got the new format';
        report({
          property: 'version-liveness',
          explanation: `${what} within ${limitMs} ms after the upgrade`,
        });
      });
    }
    return this.#progress === 'shown';
  }

  get #isMarked(): boolean {
    const { versions } = this.#plan;
    const version = versions?.isHeld === true ? Math.max(versions.old, servedVersionMin) : highestVersion;
    return this.#cluster.usable.every(({ replica }) => replica?.directory.formatVersion === version);
  }

  #finish(): void {
    const again = (): void => this.#caller.after(pauseMs, () => this.#finish());
    const { leader, usable } = this.#cluster;
    const configuration = leader?.core?.configuration ?? null;
    // A member that is lost or has never started does not answer, so the operator must remove it.
    const id = (configuration === null ? [] : membersOf(configuration)).find(
      (each) => !usable.some(({ identity }) => identity.id === each),
    );
    if (this.#isMarked) {
      this.#caller.ask({
        what: 'for a write in a new session',
        perform: async (replica, call) => {
          const { id: session } = await replica.sessions.open(0, call);
          const stamp = { session, sequence: 1, firstIncomplete: 1, nonce: 0 };
          await replica.propose(emptyWrite, { ...call, session: stamp });
        },
        answered: () => {
          this.#progress = 'shown';
        },
        failed: again,
      });
    } else if (id === undefined) {
      again();
    } else {
      const remove = async (replica: Replica, call: Call): Promise<unknown> =>
        replica.changeMembership([{ kind: 'remove', id }], call);
      this.#ask(`to remove ${id}`, remove, again);
    }
  }

  /** Stops the member cleanly, and kills it if that takes longer than `downMs`. */
  #restart(member: SimulatedMember, to: Release, downMs: number): void {
    if (this.#stage !== 'upgrading') return;
    const { life } = member;
    this.#cluster.hold(member);
    member.stop().catch(() => member.life === life && member.kill(false));
    this.#caller.after(downMs, () => {
      const isTooLate = to === 'old' && this.#versions?.isRaised === true;
      this.#change(member, this.#stage !== 'upgrading' || isTooLate ? member.release : to);
      this.#cluster.release(member);
    });
  }

  #change(member: SimulatedMember, to: Release): void {
    this.#cluster.hold(member);
    member.kill(false);
    if (member.release !== to) {
      if (member.release === 'old') this.figures.upgrades += 1;
      if (to === 'old') this.figures.rollbacks += 1;
      this.#trace.story(member.identity.name, `changes its release from ${member.release} to ${to}`);
      member.release = to;
    }
    this.#cluster.release(member);
  }

  /** Puts keys through old members, in place of the clients that they once served. Some keys get a TTL. */
  #writeOldData(number: number): void {
    if (this.#stage !== 'upgrading' || this.#versions?.isRaised === true) return;
    const put = PutRequest.create({ key: toBytes(`old/${number % 8}`), value: toBytes(`old ${number}`) });
    const putWithTtl = { put: { ...put, lease: BigInt(number) }, ttl: this.#random.pick([2, 5, 3600]) };
    const hasTtl = (this.#plan.versions?.old ?? 0) >= ttlVersion && this.#random.chance(0.3);
    const body = hasTtl ? ({ $case: 'putWithTtl', putWithTtl } as const) : ({ $case: 'put', put } as const);
    this.#ask(
      `for a ${body.$case} of old data`,
      async (replica, { deadlineMs }) =>
        replica.clusterVersion.policy.max < servedVersionMin && replica.propose(body, { deadlineMs }),
      () => this.#caller.after(this.#random.exponential(pauseMs / 4), () => this.#writeOldData(number + 1)),
    );
  }

  /** Tries the gate that keeps the commands of a higher version out of the log. */
  #tryNewerCommand(): void {
    if (this.#stage !== 'upgrading' || this.#versions?.isRaised === true) return;
    const { body, ...fields } = this.#random.pick(newerCommands);
    this.#ask(
      `for a ${body.$case} of version 2`,
      async (replica, { deadlineMs }) => replica.propose(body, { deadlineMs, ...fields }),
      () => this.#caller.after(this.#random.exponential(pauseMs), () => this.#tryNewerCommand()),
    );
  }

  #ask(
    what: string,
    perform: (replica: Replica, call: Call) => Promise<unknown>,
    then = (): void => undefined,
  ): void {
    this.#caller.ask({ what, perform, answered: then, failed: then });
  }
}
