import { assert } from '../assert.ts';
import type { Configuration } from '../configuration.ts';
import { type MemberId, offsetIndex } from '../identifiers.ts';
import { mayFollow } from '../membership.ts';
import { isJoint, isVoter } from '../quorum.ts';
import { configurationOf } from '../state.ts';
import { memberIds } from './builders.ts';
import { type RandomStream, seededRandom } from './random-stream.ts';
import { TestCluster } from './test-cluster.ts';
import type { TestMember } from './test-member.ts';
import { drawEvent, drawConditions, type RandomEvent, type Conditions } from './conditions.ts';

const allMembers = [1, 2, 3, 4, 5];

/** The most ticks in which a cluster without faults must elect a leader and bring all members up to date. */
const recoveryTicks = 400;

/**
 * A random schedule of faults: messages are lost, duplicated and reordered, disks are slow, members crash and lose
 * unwritten data, the network splits, and clocks tick unevenly. Safety is checked after every step. In the end all
 * faults stop, and the cluster must recover.
 */
export class RandomSchedule {
  readonly #random: RandomStream;
  readonly #cluster: TestCluster;
  readonly #conditions: Conditions;
  /** Ticks that have passed and that the member has not received yet. */
  readonly #owedTicks = new Map<MemberId, number>();
  #nextChange = 1;

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#random = random;
    this.#conditions = drawConditions(random);
    const { size, weights, options, automatic, cachedOnRestart } = this.#conditions;
    this.#cluster = new TestCluster({
      initialMembers: { voters: allMembers.slice(0, size) },
      spares: weights['change-members'] > 0 ? allMembers.slice(size) : [],
      options,
      random,
      automatic,
      cachedOnRestart,
    });
  }

  /** Runs `steps` random events, then ends all faults and checks that the cluster recovers. */
  run(steps: number): void {
    for (let done = 0; done < steps; done += 1) {
      this.#perform(drawEvent(this.#random, this.#conditions.weights));
    }
    this.#recover();
  }

  #perform(event: RandomEvent): void {
    const cluster = this.#cluster;
    const member = this.#random.pick([...cluster.members.values()]);
    const leader = this.#anyLeader();
    switch (event) {
      case 'deliver':
        return this.#deliverOne();
      case 'work':
        return this.#work();
      case 'time':
        return this.#passTime();
      case 'propose':
        return this.#askSomeone((asked) => void cluster.propose(asked));
      case 'read':
        return this.#askSomeone((asked) => void cluster.read(asked));
      case 'campaign':
        return member.isUp ? this.#campaign(member) : undefined;
      case 'crash':
        return this.#crashOrRestart(member);
      case 'partition':
        return this.#partitionOrHeal();
      case 'transfer':
        return leader === undefined
          ? undefined
          : void cluster.step(leader, { type: 'transfer-leadership', to: member.id });
      case 'unreachable':
        return leader === undefined || member === leader
          ? undefined
          : void cluster.step(leader, { type: 'peer-unreachable', peer: member.id });
      case 'compact':
        return this.#compact(member);
      case 'change-members':
        return leader === undefined ? undefined : this.#changeMembers(leader);
    }
  }

  /** Picks any member that believes it leads. Requests to a deposed leader find the most bugs. */
  #anyLeader(): TestMember | undefined {
    return this.#anyOf(this.#cluster.running().filter(({ running }) => running.role === 'leader'));
  }

  #anyOf(members: readonly TestMember[]): TestMember | undefined {
    return members.length === 0 ? undefined : this.#random.pick(members);
  }

  /** Starts a campaign. A member that is campaigning seldom starts over, because otherwise no election would end. */
  #campaign(member: TestMember): void {
    if (member.running.role === 'follower' || this.#random.chance(1 / 8)) {
      this.#cluster.step(member, { type: 'campaign' });
    }
  }

  #askSomeone(ask: (member: TestMember) => void): void {
    const anyone = this.#anyOf(this.#cluster.running());
    const leader = this.#anyLeader();
    const asked = this.#random.chance(1 / 3) ? anyone : (leader ?? anyone);
    if (leader === undefined && asked !== undefined && this.#random.chance(1 / 3)) {
      // Schedules have few ticks, so the campaign does not wait for a timeout.
      this.#campaign(asked);
    } else if (asked !== undefined) {
      ask(asked);
    }
  }

  #deliverOne(): void {
    const { network } = this.#cluster;
    if (network.length === 0) {
      this.#work();
      return;
    }
    const { reorders, loss, repetition } = this.#conditions;
    const position = reorders ? this.#random.integer(network.length) : 0;
    const message = network[position];
    if (this.#random.chance(loss)) {
      this.#cluster.drop(position);
      return;
    }
    // The real transport delivers each message at most once. Raft's own messages tolerate duplicates, but forwarded
    // requests and their answers do not.
    const repeatable =
      message !== undefined && !message.type.startsWith('forwarded') && message.type !== 'proposals-refused';
    this.#cluster.deliver(position, repeatable && this.#random.chance(repetition));
  }

  #work(): void {
    const member = this.#anyOf(this.#cluster.running());
    if (member === undefined) {
      return;
    }
    if (member.disk.pendingWrites > 0 && !this.#random.chance(1 / 3)) {
      this.#cluster.persist(member);
    } else if (member.toApply.length > 0) {
      this.#cluster.apply(member, 1 + this.#random.integer(member.toApply.length));
    } else if (member.isInstalling) {
      this.#cluster.finishInstall(member);
    } else if (this.#random.chance(1 / 4)) {
      this.#cluster.failTransfer(member);
    } else {
      this.#cluster.beginInstall(member);
    }
  }

  /** All clocks advance alike, but a busy member may see its ticks late, and then several at once. */
  #passTime(): void {
    this.#cluster.nowMs += 100;
    for (const member of this.#cluster.running()) {
      const owed = (this.#owedTicks.get(member.id) ?? 0) + 1;
      if (this.#random.chance(1 / 5)) {
        this.#owedTicks.set(member.id, owed);
        continue;
      }
      this.#owedTicks.set(member.id, 0);
      for (let tick = 0; tick < owed; tick += 1) {
        this.#cluster.tick(member);
      }
    }
  }

  #crashOrRestart(member: TestMember): void {
    const cluster = this.#cluster;
    if (!member.isUp) {
      cluster.restart(member);
      return;
    }
    const survivors = this.#random.chance(0.5) ? 0 : this.#random.integer(member.disk.pendingWrites + 1);
    cluster.crash(member, survivors, this.#random.integer(5));
    if (this.#random.chance(0.5)) {
      cluster.closeConnections(member);
    }
    if (this.#random.chance(0.5)) {
      cluster.restart(member);
    }
  }

  /** Splits the network at random, or cuts a leader off; a split lasts a while. */
  #partitionOrHeal(): void {
    const cluster = this.#cluster;
    if (cluster.cuts.size > 0) {
      if (this.#random.chance(1 / 3)) {
        cluster.heal();
      }
      return;
    }
    const leader = this.#random.chance(0.5) ? undefined : this.#anyLeader();
    const left =
      leader === undefined ? allMembers.filter(() => this.#random.chance(0.5)) : [Number(leader.id)];
    cluster.partition(
      left,
      allMembers.filter((number) => !left.includes(number)),
    );
    if (leader !== undefined && this.#random.chance(0.5)) {
      // The fault also closed the leader's connections, so its peers believe that its process has ended.
      cluster.closeConnections(leader);
    }
  }

  #compact(member: TestMember): void {
    if (member.isUp && !member.isInstalling && member.applied >= member.firstIndex) {
      const through = offsetIndex(
        member.firstIndex,
        this.#random.integer(member.applied - member.firstIndex + 1),
      );
      this.#cluster.compact(member, through);
    }
  }

  #changeMembers(leader: TestMember): void {
    const current = configurationOf(leader.running.state);
    const next = this.#nextConfiguration(current);
    if (next === null || !mayFollow(current, next)) {
      return;
    }
    // The ids differ from those of commands, so that refusals cannot be confused.
    const id = 1_000_000 + this.#nextChange;
    this.#nextChange += 1;
    this.#cluster.step(leader, { type: 'propose-configuration', id, configuration: next });
  }

  #nextConfiguration(current: Configuration): Configuration | null {
    if (isJoint(current)) {
      return { ...current, outgoingVoters: [] };
    }
    const numbers = allMembers.filter(() => !this.#random.chance(1 / 3));
    const voters = memberIds(numbers);
    if (voters.length === 0) {
      return null;
    }
    const bystanders = memberIds(allMembers.filter(() => this.#random.chance(1 / 3)));
    const next = { ...current, voters, outgoingVoters: current.voters };
    return { ...next, learners: bystanders.filter((id) => !isVoter(next, id)) };
  }

  /**
   * After all faults have ended the cluster must elect a leader, commit a new entry, and replicate it to all members.
   */
  #recover(): void {
    const cluster = this.#cluster;
    cluster.heal();
    for (const member of cluster.members.values()) {
      if (!member.isUp) {
        cluster.restart(member);
      }
    }
    for (let tick = 0; tick < recoveryTicks; tick += 1) {
      cluster.tickAll();
      cluster.rest();
      const leader = cluster.leader();
      if (leader === undefined) {
        continue;
      }
      if (this.#isRecovered(leader)) {
        return;
      }
      if (tick % 20 === 0) {
        cluster.propose(leader);
      }
    }
    assert(false, 'the cluster recovers once everything works again');
  }

  /** Whether all members of the configuration have all entries, and no read is unanswered. */
  #isRecovered(leader: TestMember): boolean {
    const { state } = leader.running;
    const { voters, outgoingVoters, learners } = configurationOf(state);
    const ids = new Set([...voters, ...outgoingVoters, ...learners]);
    const upToDate = [...ids].every((id) => {
      const member = this.#cluster.members.get(id);
      return member !== undefined && member.applied === state.log.lastIndex;
    });
    const reading = [...this.#cluster.pendingReads.values()].some((read) => ids.has(read.member));
    return upToDate && !reading && state.commit === state.log.lastIndex;
  }
}
