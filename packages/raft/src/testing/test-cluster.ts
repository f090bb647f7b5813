import { assert } from '../assert.ts';
import type { HardState, SnapshotDescription } from '../entry.ts';
import { type LogIndex, type MemberId, type MonotonicMs, noIndex, toTerm } from '../identifiers.ts';
import type { Input } from '../input.ts';
import type { Message } from '../message.ts';
import type { RaftOptions } from '../options.ts';
import type { Output, RaftEvent } from '../output.ts';
import { defaultRaftOptions } from '../presets.ts';
import { cloneState } from '../state.ts';
import { bytesOf, type ConfigurationParts, configuration, bootstrapLog, memberId } from './builders.ts';
import { type CheckedMember, ClusterChecker } from './cluster-checker.ts';
import { type RandomStream, seededRandom } from './random-stream.ts';
import { SimulatedDisk } from './simulated-disk.ts';
import { TestMember } from './test-member.ts';

export type TestClusterOptions = {
  readonly initialMembers: ConfigurationParts;
  /** Members with an empty log that wait to be added. */
  readonly spares?: readonly number[];
  /** The terms of the entries after the bootstrap entry, for members whose logs differ from the start. */
  readonly logs?: Readonly<Record<number, readonly number[]>>;
  /** The term that all initial members have seen. Default: that of the last entry in a member's log. */
  readonly term?: number;
  readonly options?: Partial<RaftOptions>;
  readonly random?: RandomStream;
  /** Whether disks and state machines answer at once. Otherwise the test completes their work. Default true. */
  readonly automatic?: boolean;
  /** How many of the newest entries a member has in memory after a restart. Default all. */
  readonly cachedOnRestart?: number;
};

/** The length of a tick in simulated time. */
export const tickMs = 100;

/**
 * A cluster in memory: cores, disks that lose unwritten data in a crash, and a network that the test controls. Nothing
 * happens by itself. Safety is checked after every step.
 */
export class TestCluster {
  readonly members = new Map<MemberId, TestMember>();
  readonly checker = new ClusterChecker();
  /** Messages under way, oldest first. */
  readonly network: Message[] = [];
  /** Directions in which messages are lost, as `from>to`. */
  readonly cuts = new Set<string>();
  readonly random: RandomStream;
  nowMs: MonotonicMs = 0;
  /** Reads that are not answered, with the commit index at their start. */
  readonly pendingReads = new Map<number, { readonly member: MemberId; readonly commit: number }>();
  /** Answered reads and their indexes, without refused ones. */
  readonly answeredReads = new Map<number, LogIndex>();
  /** Called for each event. Stories print them. */
  onEvent: (member: MemberId, event: RaftEvent) => void = () => undefined;
  /** Called when a member refuses a client's request or may answer a read. */
  onAnswer: (member: MemberId, answer: string) => void = () => undefined;
  /** Called after each step, before its output is executed. */
  onStep: (member: TestMember, input: Input, output: Output) => void = () => undefined;
  /** Called when a message has been delivered or lost, and its receiver has handled it. */
  onDelivery: (message: Message, arrived: boolean) => void = () => undefined;
  readonly #automatic: boolean;
  readonly #cachedOnRestart: number;
  #nextRead = 1;
  #nextProposal = 1;
  readonly #proposals = new Map<number, string>();

  constructor(setup: TestClusterOptions) {
    this.random = setup.random ?? seededRandom(1);
    this.#automatic = setup.automatic ?? true;
    this.#cachedOnRestart = setup.cachedOnRestart ?? Number.MAX_SAFE_INTEGER;
    const { voters, outgoing = [], learners = [] } = setup.initialMembers;
    const initialMembers = new Set([...voters, ...outgoing, ...learners]);
    for (const number of new Set([...initialMembers, ...(setup.spares ?? [])])) {
      const terms = setup.logs?.[number] ?? [];
      const entries = initialMembers.has(number)
        ? bootstrapLog(configuration(setup.initialMembers), terms)
        : [];
      const hardState: HardState = {
        term: entries.length === 0 ? toTerm(0) : toTerm(setup.term ?? entries.at(-1)?.term ?? 0),
        vote: null,
        commit: noIndex,
      };
      const member = new TestMember(
        memberId(number),
        this.#optionsOf(memberId(number), setup.options),
        SimulatedDisk.holding(entries, hardState),
      );
      this.members.set(member.id, member);
      member.start(this.#cachedOnRestart);
    }
  }

  member(number: number): TestMember {
    const member = this.members.get(memberId(number));
    assert(member !== undefined, `n${number} exists`);
    return member;
  }

  /** The members that are up. */
  running(): TestMember[] {
    return [...this.members.values()].filter((member) => member.isUp);
  }

  /** The leader with the highest term among those that are up, if any. */
  leader(): TestMember | undefined {
    return this.running()
      .filter((member) => member.running.role === 'leader')
      .sort((a, b) => b.running.term - a.running.term)[0];
  }

  /** Gives a member one input, checks the result, and executes the output. */
  step(member: TestMember, input: Input): Output {
    const core = member.running;
    const before = cloneState(core.state);
    const output = core.step(input, this.nowMs);
    member.note(output);
    const checked = member.checked();
    assert(checked !== null, 'a member that steps is up');
    this.checker.check(checked, before, output, this.#othersThan(member));
    this.onStep(member, input, output);
    this.#route(member, output);
    return output;
  }

  tick(member: TestMember): void {
    this.step(member, { type: 'tick' });
  }

  /** Gives a tick to all running members, without delivering messages. */
  tickAll(count = 1): void {
    for (let ticked = 0; ticked < count; ticked += 1) {
      this.nowMs += tickMs;
      for (const member of this.running()) {
        this.tick(member);
      }
    }
  }

  /** Delivers messages until none is left. */
  settle(): void {
    for (let delivered = 0; this.network.length > 0; delivered += 1) {
      assert(delivered < 100_000, 'the network comes to rest');
      this.deliver(0);
    }
  }

  /** Delivers, writes, applies and installs until nothing is left to do. */
  rest(): void {
    for (let moved = true; moved; ) {
      moved = this.network.length > 0;
      this.settle();
      for (const member of this.running()) {
        moved ||= member.disk.pendingWrites > 0 || member.toApply.length > 0 || member.offered !== null;
        this.#advance(member);
        this.beginInstall(member);
        this.finishInstall(member);
      }
    }
  }

  /** Gives ticks to all members, and delivers all messages after each tick. */
  run(ticks: number): void {
    for (let ticked = 0; ticked < ticks; ticked += 1) {
      this.tickAll();
      this.settle();
    }
  }

  /** Delivers one message. It is lost if the connection is cut or the receiver is down. */
  deliver(position: number, keep = false): void {
    const message = this.network[position];
    assert(message !== undefined, 'there is a message to deliver');
    if (!keep) {
      this.network.splice(position, 1);
    }
    const receiver = this.members.get(message.to);
    const arrives = receiver?.isUp === true && !this.isCut(message.from, message.to);
    if (arrives) {
      assert(receiver.running.findFault(message) === null, 'what members say to each other makes sense');
      this.step(receiver, { type: 'message', message });
    }
    if (message.type === 'snapshot-request' && (receiver?.offered ?? null) === null) {
      // The offer was lost, or its receiver does not need the snapshot.
      this.#reportSnapshot(message.from, message.to, arrives);
    }
    this.onDelivery(message, arrives);
  }

  /** Loses one message. */
  drop(position: number): void {
    const [message] = this.network.splice(position, 1);
    if (message?.type === 'snapshot-request') {
      this.#reportSnapshot(message.from, message.to, false);
    }
    if (message !== undefined) {
      this.onDelivery(message, false);
    }
  }

  /** Completes the oldest pending write of a member. */
  persist(member: TestMember): void {
    const { batch, messages } = member.disk.completeOldest();
    this.#send(messages);
    if (batch !== null) {
      this.step(member, { type: 'persisted', batch });
    }
  }

  /** Lets a member's state machine apply up to `count` entries. */
  apply(member: TestMember, count: number): void {
    for (const entry of member.toApply.splice(0, count)) {
      assert(entry.index === member.applied + 1, `n${member.id} applies entries in order`);
      member.applied = entry.index;
    }
    this.step(member, { type: 'applied', index: member.applied });
  }

  /** Proposes one command at a member; returns its text. */
  propose(member: TestMember, text?: string): string {
    const id = this.#nextProposal;
    this.#nextProposal += 1;
    const content = text ?? `command ${id}`;
    this.#proposals.set(id, content);
    this.step(member, { type: 'propose', proposals: [{ id, data: bytesOf(content) }] });
    return content;
  }

  /** Asks for a linearizable read at a member; returns its number. */
  read(member: TestMember): number {
    const id = this.#nextRead;
    this.#nextRead += 1;
    this.pendingReads.set(id, { member: member.id, commit: this.checker.commit });
    this.step(member, { type: 'read', id });
    return id;
  }

  crash(member: TestMember, survivors = 0, forgotten = 0): void {
    const { offered } = member;
    member.crash(survivors, forgotten);
    if (offered !== null) {
      this.#reportSnapshot(offered.from, member.id, false);
    }
    for (const [id, read] of this.pendingReads) {
      if (read.member === member.id) {
        this.pendingReads.delete(id);
      }
    }
  }

  restart(member: TestMember): void {
    member.start(this.#cachedOnRestart);
  }

  /** The host of a crashed member closes its connections, and all other members notice. */
  closeConnections(of: TestMember): void {
    for (const member of this.running()) {
      if (member !== of) {
        this.step(member, { type: 'peer-closed', peer: of.id });
      }
    }
  }

  compact(member: TestMember, through: LogIndex): void {
    const { state } = member.running;
    const logged = state.configurations.findLast(({ index }) => index <= member.applied);
    const entry = member.log[member.applied - member.firstIndex];
    if (logged === undefined || entry === undefined) {
      return;
    }
    const snapshot: SnapshotDescription = {
      index: member.applied,
      term: entry.term,
      configuration: logged.configuration,
    };
    member.compact(snapshot, through);
    this.step(member, { type: 'compact', snapshot, through });
  }

  /** Begins to install the snapshot that was offered to a member, unless it no longer needs it. */
  beginInstall(member: TestMember): void {
    const { offered } = member;
    if (offered !== null && member.running.needsSnapshot(offered.snapshot)) {
      member.toApply.length = 0;
      this.step(member, { type: 'snapshot-installing', snapshot: offered.snapshot });
    } else if (offered !== null && !member.isInstalling) {
      member.offered = null;
      this.#reportSnapshot(offered.from, member.id, true);
    }
  }

  /** Completes the installation of a snapshot. */
  finishInstall(member: TestMember): void {
    const { offered } = member;
    if (offered === null || !member.isInstalling) {
      return;
    }
    while (member.disk.pendingWrites > 0) {
      this.persist(member);
    }
    member.install(offered.snapshot);
    this.step(member, { type: 'snapshot-installed', snapshot: offered.snapshot });
    this.#reportSnapshot(offered.from, member.id, true);
  }

  /** Fails the transfer of the snapshot that was offered to a member, unless its installation has begun. */
  failTransfer(member: TestMember): void {
    const { offered } = member;
    if (offered !== null && !member.isInstalling) {
      member.offered = null;
      this.#reportSnapshot(offered.from, member.id, false);
    }
  }

  isCut(from: MemberId, to: MemberId): boolean {
    return this.cuts.has(`${from}>${to}`);
  }

  /** Cuts the connections between members of different groups. */
  partition(...groups: readonly (readonly number[])[]): void {
    this.cuts.clear();
    for (const group of groups) {
      const outside = groups.filter((other) => other !== group).flat();
      for (const from of group) {
        for (const to of outside) {
          this.cuts.add(`${from}>${to}`);
        }
      }
    }
  }

  heal(): void {
    this.cuts.clear();
  }

  #optionsOf(id: MemberId, overrides: Partial<RaftOptions> = {}): RaftOptions {
    const required = {
      id,
      electionTimeoutMs: (overrides.electionTimeoutTicks ?? 10) * tickMs,
      random: (bound: number) => this.random.integer(bound),
    };
    return { ...defaultRaftOptions(required), ...overrides };
  }

  /** Tells the sender of a snapshot how its transfer ended. */
  #reportSnapshot(from: MemberId, peer: MemberId, delivered: boolean): void {
    const sender = this.members.get(from);
    if (sender?.isUp === true) {
      this.step(sender, { type: 'snapshot-sent', peer, delivered });
    }
  }

  *#othersThan(member: TestMember): Iterable<CheckedMember> {
    for (const other of this.members.values()) {
      const checked = other === member ? null : other.checked();
      if (checked !== null) {
        yield checked;
      }
    }
  }

  #route(member: TestMember, output: Output): void {
    for (const event of output.events) {
      this.onEvent(member.id, event);
    }
    this.#send(output.messages);
    this.#send(member.disk.accept(output));
    for (const { id, index } of output.readsReady) {
      this.checker.checkRead(index, this.pendingReads.get(id)?.commit ?? noIndex);
      this.answeredReads.set(id, index);
      this.pendingReads.delete(id);
      this.onAnswer(member.id, `may serve read ${id} once ${index} is applied`);
    }
    for (const { id, reason } of output.readsRefused) {
      this.pendingReads.delete(id);
      this.onAnswer(member.id, `refuses read ${id}: ${reason}`);
    }
    for (const { id, reason } of output.proposalsRefused) {
      const content = this.#proposals.get(id) ?? '';
      this.checker.noteRefused(content);
      this.onAnswer(member.id, `refuses ${content === '' ? 'the configuration' : `"${content}"`}: ${reason}`);
    }
    for (const read of output.logReads) {
      this.step(member, { type: 'log-read', read, entries: member.disk.read(read) });
    }
    if (this.#automatic) {
      this.#advance(member);
    }
  }

  /** Completes all pending work of automatic disks and state machines. */
  #advance(member: TestMember): void {
    while (member.disk.pendingWrites > 0) {
      this.persist(member);
    }
    while (member.toApply.length > 0) {
      this.apply(member, member.toApply.length);
    }
  }

  #send(messages: readonly Message[]): void {
    this.network.push(...messages);
  }
}
