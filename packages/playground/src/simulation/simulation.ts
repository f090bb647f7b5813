import { type Input, type LogIndex, type Message, type Output, replicationPreset } from '@quorate/raft';
import {
  configuration,
  memberId,
  seededRandom,
  TestCluster,
  type TestMember,
  tickMs,
} from '@quorate/raft/testing';
import type { Action } from './action.ts';
import { AnsweredPeers } from './answered-peers.ts';
import type { Answer, Happening, Occurrence } from './happening.ts';
import { type Flight, PostalService } from './postal-service.ts';
import { membersMax, type Scenario } from './scenario.ts';

/** How long a flush takes. Everything that was written before it begins becomes durable together. */
const flushMs = 40;

/** A call that a member will make to its core at a certain time. */
type Notice = { readonly atMs: number; readonly member: TestMember; readonly input: Input };

/** A client that waits for an answer of this member. */
type Waiting =
  | { readonly kind: 'write'; readonly member: TestMember; readonly text: string; readonly id: number }
  | { readonly kind: 'read'; readonly member: TestMember; readonly index: LogIndex };

/**
 * Gives a test cluster a clock: ticks, messages that travel, and disks that take time. The members run the production
 * core, and the test cluster checks Raft's safety properties after every step. Time passes only in `runNext`, so the
 * same scenario and the same actions at the same times give the same run.
 */
export class Simulation {
  readonly cluster: TestCluster;
  readonly happenings: Happening[] = [];
  readonly post: PostalService;
  readonly paused = new Set<TestMember>();
  readonly answered = new AnsweredPeers();
  readonly #nextTickMs = new Map<TestMember, number>();
  /** When the flush of a disk ends, and how many writes it completes. */
  readonly #flushes = new Map<TestMember, { readonly endMs: number; readonly writes: number }>();
  #notices: Notice[] = [];
  #waiting: Waiting[] = [];
  /** All commands of clients. No text is used twice, so that each can be recognized in the log. */
  readonly #commands: string[] = [];

  constructor(scenario: Scenario) {
    const initialMembers = Array.from({ length: scenario.members }, (_, position) => position + 1);
    const spares = Array.from(
      { length: membersMax - initialMembers.length },
      (_, left) => initialMembers.length + left + 1,
    );
    this.cluster = new TestCluster({
      initialMembers: { voters: initialMembers },
      spares,
      ...(scenario.logs === undefined ? {} : { logs: scenario.logs }),
      ...(scenario.term === undefined ? {} : { term: scenario.term }),
      options: {
        electionTimeoutTicks: 15,
        heartbeatTicks: 4,
        preVote: scenario.preVote,
        checkQuorum: scenario.checkQuorum,
        reads: scenario.reads,
        replication: replicationPreset(scenario.replication),
      },
      random: seededRandom(scenario.seed, 'members'),
      automatic: false,
    });
    this.post = new PostalService(seededRandom(scenario.seed, 'network'));
    this.cluster.onStep = (member, input, output) => {
      this.answered.note(member, input);
      this.#note(member, output);
    };
    for (const [position, member] of [...this.cluster.members.values()].entries()) {
      // Clocks of different machines do not tick together.
      this.#nextTickMs.set(member, Math.round((tickMs * (position + 1)) / membersMax));
    }
  }

  get nowMs(): number {
    return this.cluster.nowMs;
  }

  /** When the next thing happens by itself. */
  get nextMs(): number {
    return Math.min(
      ...this.#nextTickMs.values(),
      ...[...this.#flushes].filter(([member]) => !this.paused.has(member)).map(([, { endMs }]) => endMs),
      ...[...this.post.flights].map(({ endMs }) => endMs),
      ...this.#notices.map(({ atMs }) => atMs),
    );
  }

  /** When a member's clock ticks next. */
  nextTickMs(member: TestMember): number {
    return this.#nextTickMs.get(member) ?? this.nowMs;
  }

  /** Moves the clock to `nextMs`, and lets everything happen that is due then. */
  runNext(): void {
    const nowMs = this.nextMs;
    this.cluster.nowMs = nowMs;
    for (const flight of [...this.post.flights].filter(({ endMs }) => endMs <= nowMs)) {
      this.#end(flight);
    }
    const due = this.#notices.filter(({ atMs }) => atMs <= nowMs);
    this.#notices = this.#notices.filter(({ atMs }) => atMs > nowMs);
    for (const { member, input } of due) {
      if (member.isUp) {
        this.cluster.step(member, input);
      }
    }
    for (const [member, tickAtMs] of this.#nextTickMs) {
      if (tickAtMs <= nowMs) {
        this.#nextTickMs.set(member, tickAtMs + tickMs);
        // A spare member that nobody has added yet has nothing to wait for.
        if (this.#isAwake(member) && member.running.configuration.voters.length > 0) {
          this.cluster.tick(member);
        }
      }
    }
    for (const [member, { endMs, writes }] of this.#flushes) {
      if (endMs <= nowMs && !this.paused.has(member)) {
        this.#flushes.delete(member);
        this.#flush(member, writes);
      }
    }
    this.#settle();
  }

  /** Lets time pass in which nothing happens. */
  wait(untilMs: number): void {
    this.cluster.nowMs = Math.max(this.cluster.nowMs, untilMs);
  }

  /** Does what a person wants. What makes no sense now, such as to kill a dead member, has no effect. */
  act(action: Action): void {
    this.#record({ kind: 'action', action });
    this.#perform(action);
    this.#settle();
  }

  #perform(action: Action): void {
    switch (action.type) {
      case 'write':
        return this.#write(this.cluster.member(action.member), action.text);
      case 'read':
        return this.#whileAwake(action.member, (member) => void this.cluster.read(member));
      case 'kill':
      case 'cut-power':
        return this.#stop(this.cluster.member(action.member), action.type === 'kill');
      case 'restart':
        return this.#restart(this.cluster.member(action.member));
      case 'pause':
        return this.#whileAwake(action.member, (member) => void this.paused.add(member));
      case 'resume':
        this.paused.delete(this.cluster.member(action.member));
        return this.post.release(memberId(action.member), this.nowMs);
      case 'time-out':
        return this.#whileAwake(
          action.member,
          (member) => void this.cluster.step(member, { type: 'campaign' }),
        );
      case 'compact':
        return this.#whileAwake(action.member, (member) => {
          if (member.applied > (member.disk.snapshot?.index ?? 0)) {
            this.cluster.compact(member, member.applied);
          }
        });
      case 'cut':
      case 'mend':
        return this.#connect(action.between, action.type === 'mend');
      case 'partition':
        return action.groups[0].forEach((one) =>
          action.groups[1].forEach((other) => this.#connect([one, other], false)),
        );
      case 'mend-all':
        return this.cluster.heal();
      case 'lose':
      case 'delay':
        return this.#disturb(action.message, action.type === 'lose');
      case 'transfer':
        return this.#atLeader((leader) => {
          this.cluster.step(leader, { type: 'transfer-leadership', to: memberId(action.to) });
        });
      case 'change-members':
        return this.#changeMembers(action.voters, action.learners);
    }
  }

  #write(member: TestMember, wanted: string): void {
    if (this.#isAwake(member)) {
      let text = wanted;
      for (let copy = 2; this.#commands.includes(text); copy += 1) {
        text = `${wanted} (${copy})`;
      }
      // The cluster numbers proposals in the same way.
      const id = this.#commands.push(text);
      this.#waiting.push({ kind: 'write', member, text, id });
      this.cluster.propose(member, text);
    }
  }

  #stop(member: TestMember, closesConnections: boolean): void {
    if (!member.isUp) {
      return;
    }
    this.paused.delete(member);
    this.post.release(member.id, this.nowMs);
    this.#flushes.delete(member);
    for (const waiting of this.#waiting) {
      if (waiting.member === member && waiting.kind === 'write') {
        this.#answer(member, { type: 'write-unknown', text: waiting.text });
      }
    }
    this.#waiting = this.#waiting.filter((waiting) => waiting.member !== member);
    this.cluster.crash(member);
    if (closesConnections) {
      this.#notify(member, 'peer-closed');
    }
  }

  #restart(member: TestMember): void {
    if (!member.isUp) {
      this.cluster.restart(member);
      this.#notify(member, 'peer-connected');
    }
  }

  /** Tells the others that the connection to a member has closed or opened. */
  #notify(member: TestMember, type: 'peer-closed' | 'peer-connected'): void {
    for (const other of this.cluster.running()) {
      if (other !== member && !this.cluster.isCut(member.id, other.id)) {
        const atMs = this.post.arrivalMs(member.id, other.id, this.nowMs);
        this.#notices.push({ atMs, member: other, input: { type, peer: member.id } });
      }
    }
  }

  #connect([one, other]: readonly [number, number], isOpen: boolean): void {
    const ways = [`${one}>${other}`, `${other}>${one}`];
    for (const way of ways) {
      if (isOpen) {
        this.cluster.cuts.delete(way);
      } else {
        this.cluster.cuts.add(way);
      }
    }
    for (const { message } of isOpen ? [] : [...this.post.flights]) {
      if (ways.includes(`${message.from}>${message.to}`)) {
        this.#lose(message);
      }
    }
  }

  #disturb(number: number, isLost: boolean): void {
    const flight = this.post.flight(number);
    if (flight !== undefined && isLost) {
      this.#lose(flight.message);
    } else if (flight !== undefined) {
      this.post.delay(flight, this.nowMs);
    }
  }

  #changeMembers(voters: readonly number[], learners: readonly number[]): void {
    this.#atLeader((leader) => {
      const current = leader.running.configuration.voters.map(Number);
      const changes = [
        ...voters.filter((number) => !current.includes(number)),
        ...current.filter((number) => !voters.includes(number)),
      ];
      // Majorities before and after a change of one voter always overlap. Any other change needs a joint phase.
      const isJoint = changes.length > 1;
      // A voter that becomes a learner stays a voter until the joint phase ends.
      const stays = (number: number): boolean => isJoint && current.includes(number);
      this.cluster.step(leader, {
        type: 'propose-configuration',
        id: 0,
        configuration: {
          ...configuration({
            voters,
            learners: learners.filter((number) => !stays(number)),
            outgoing: isJoint ? current : [],
          }),
          learnersNext: learners.filter(stays).map(memberId),
        },
      });
    });
  }

  #atLeader(work: (leader: TestMember) => void): void {
    const leader = this.cluster.leader();
    if (leader !== undefined && this.#isAwake(leader)) {
      work(leader);
    }
  }

  #whileAwake(number: number, work: (member: TestMember) => void): void {
    const member = this.cluster.member(number);
    if (this.#isAwake(member)) {
      work(member);
    }
  }

  #isAwake(member: TestMember): boolean {
    return member.isUp && !this.paused.has(member);
  }

  #end(flight: Flight): void {
    const { message } = flight;
    const receiver = this.cluster.members.get(message.to);
    if (flight.endProgress < 1) {
      this.#lose(message);
    } else if (receiver !== undefined && this.paused.has(receiver)) {
      this.post.hold(flight);
    } else {
      this.post.forget(message);
      this.cluster.deliver(this.cluster.network.indexOf(message));
    }
  }

  #lose(message: Message): void {
    this.post.forget(message);
    this.cluster.drop(this.cluster.network.indexOf(message));
  }

  #flush(member: TestMember, writes: number): void {
    for (let left = Math.min(writes, member.disk.pendingWrites); left > 0; left -= 1) {
      this.cluster.persist(member);
    }
  }

  /** Applies what is committed, begins flushes, and sends off new messages. */
  #settle(): void {
    for (const member of this.cluster.running()) {
      this.cluster.beginInstall(member);
      this.cluster.finishInstall(member);
      while (member.toApply.length > 0) {
        this.cluster.apply(member, member.toApply.length);
      }
      if (member.disk.pendingWrites > 0 && !this.#flushes.has(member)) {
        this.#flushes.set(member, { endMs: this.nowMs + flushMs, writes: member.disk.pendingWrites });
      }
    }
    this.#answerClients();
    for (const message of this.cluster.network) {
      this.post.accept(message, this.nowMs, this.cluster.isCut(message.from, message.to));
    }
  }

  /** A write is answered by the member that received it, when that member has applied it. */
  #answerClients(): void {
    this.#waiting = this.#waiting.filter((waiting) => {
      const { member } = waiting;
      if (waiting.kind === 'read') {
        if (member.applied < waiting.index) {
          return true;
        }
        const index = member.applied;
        this.#answer(member, { type: 'read-done', value: this.#valueAt(index), index });
        return false;
      }
      const entry = member.log.find(
        (each) =>
          each.kind === 'command' && each.index <= member.applied && textOf(each.data) === waiting.text,
      );
      if (entry === undefined) {
        return true;
      }
      this.#answer(member, { type: 'write-done', text: waiting.text, index: entry.index });
      return false;
    });
  }

  /** The state machine is a single value: the last command that was written up to `index`. */
  #valueAt(index: LogIndex): string {
    const applied = this.cluster.checker.history.slice(0, index);
    const texts = applied.map((content) => content.slice(content.indexOf(':') + 1));
    return texts.findLast((text) => this.#commands.includes(text)) ?? '';
  }

  #note(member: TestMember, output: Output): void {
    for (const event of output.events) {
      this.#record({ kind: 'event', member: Number(member.id), event });
    }
    for (const { index } of output.readsReady) {
      this.#waiting.push({ kind: 'read', member, index });
      this.#answer(member, { type: 'read-confirmed', index });
    }
    for (const { reason } of output.readsRefused) {
      this.#answer(member, { type: 'read-refused', reason });
    }
    for (const { id, reason } of output.proposalsRefused) {
      this.#answer(member, { type: id === 0 ? 'change-refused' : 'write-refused', reason });
      this.#waiting = this.#waiting.filter((waiting) => waiting.kind !== 'write' || waiting.id !== id);
    }
  }

  #answer(member: TestMember, answer: Answer): void {
    this.#record({ kind: 'answer', member: Number(member.id), answer });
  }

  #record(occurrence: Occurrence): void {
    this.happenings.push({ number: this.happenings.length, atMs: this.nowMs, ...occurrence });
  }
}

function textOf(data: Uint8Array): string {
  return new TextDecoder().decode(data);
}
