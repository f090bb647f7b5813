import assert from 'node:assert/strict';
import {
  checkState,
  checkTransition,
  cloneState,
  type Configuration,
  type Entry,
  type HardState,
  type Input,
  type LogIndex,
  type MemberId,
  type Message,
  type Output,
  type Persist,
  productionRaftOptions,
  RaftCore,
  type RaftOptions,
  type State,
  type Term,
} from '@quorate/raft';
import type { Bounds } from './bounds.ts';
import { checkRelease } from './check-release.ts';
import { checkDisk, type Disk, writeTo } from './disk.ts';
import type { MemberEvent, Time } from './member-event.ts';

/** The state of a member between two events: the state of its core, and the data that a driver keeps. Immutable. */
export type Member = {
  readonly core: State;
  readonly disk: Disk;
  /** Writes of the core that are not durable yet, oldest first. */
  readonly writing: readonly Persist[];
  /** Messages that are sent when this number of writes is durable. */
  readonly held: readonly HeldMessage[];
};

export type HeldMessage = { readonly message: Message; readonly writes: number };

/** The result of an event. */
export type MemberStep = {
  readonly member: Member;
  readonly sent: readonly Message[];
  readonly readsReady: Output['readsReady'];
  readonly readsRefused: readonly number[];
  readonly commandsRefused: readonly number[];
};

const electionTimeoutTicks = 10;
const electionTimeoutMs = 1000;

/** Runs single events of members within the bounds. */
export class MemberRunner {
  readonly #bounds: Bounds;
  readonly configuration: Configuration;

  constructor(bounds: Bounds) {
    this.#bounds = bounds;
    const ids = Array.from({ length: bounds.members }, (_, index) => BigInt(index + 1) as MemberId);
    this.configuration = {
      voters: ids,
      outgoingVoters: [],
      learners: [],
      learnersNext: [],
      addresses: [],
    };
  }

  /** The first state of an initial member. Its log has the committed configuration. */
  found(id: MemberId): Member {
    const { configuration } = this;
    const entry: Entry = { kind: 'configuration', term: 1 as Term, index: 1 as LogIndex, configuration };
    const hardState: HardState = { term: 1 as Term, vote: null, commit: 1 as LogIndex };
    const member = this.#start(id, { hardState, log: [entry] }, 1 as LogIndex, 0);
    // The first tick starts the time in which the member protects possible leases.
    const raft = RaftCore.resume(this.#optionsOf(id), member.core);
    raft.step({ type: 'tick' }, 0);
    resetClocks(raft.state, 0);
    return { ...member, core: raft.state };
  }

  /** Runs an event. Throws an AssertionError if that breaks an invariant of a single member. */
  step(before: Member, event: MemberEvent, time: Time): MemberStep {
    if (event.type === 'crash') {
      const disk = before.writing.slice(0, event.kept).reduce(writeTo, before.disk);
      checkDisk(before.disk, disk);
      const member = this.#start(before.core.id, disk, event.applied, this.#nextLife(before));
      return { member, sent: [], readsReady: [], readsRefused: [], commandsRefused: [] };
    }
    const run = new MemberRun(before, this.#optionsOf(before.core.id), this.#bounds.slowDisk, time);
    run.take(event);
    checkState(run.core);
    checkTransition(before.core, run.core);
    return run.finish();
  }

  /** Whether the member may answer reads by its lease. */
  holdsLease(member: Member, time: Time): boolean {
    return RaftCore.resume(this.#optionsOf(member.core.id), member.core).holdsLease(msOf(time));
  }

  #start(id: MemberId, disk: Disk, applied: LogIndex, life: number): Member {
    const termRuns = disk.log
      .filter((entry, position) => position === 0 || entry.term !== disk.log[position - 1]?.term)
      .map(({ term, index }) => ({ term, firstIndex: index }));
    const configurations = disk.log.flatMap((entry) => (entry.kind === 'configuration' ? [entry] : []));
    const core = RaftCore.create(this.#optionsOf(id, life), {
      hardState: disk.hardState,
      snapshot: null,
      configurations,
      firstIndex: 1 as LogIndex,
      lastIndex: disk.log.length as LogIndex,
      termRuns,
      entries: disk.log,
      applied,
    });
    checkState(core.state);
    return { core: core.state, disk, writing: [], held: [] };
  }

  /** A random number after each start. Answers to forwarded reads of an earlier process do not match it. */
  #nextLife(before: Member): number {
    return this.#bounds.reads === 0 ? 0 : Math.floor(before.core.nextForwardedRead / 2 ** 32) + 1;
  }

  #optionsOf(id: MemberId, life = 0): RaftOptions {
    const { replication, time } = this.#bounds;
    const reads = time > 0 ? 'lease' : 'read-index';
    return {
      ...productionRaftOptions({ electionTimeoutTicks, reads, replication }),
      id,
      electionTimeoutMs,
      random: (bound) => (bound === 2 ** 20 ? life : bound - 1),
    };
  }
}

/** The number of a proposal that is a configuration. No command has it. */
const configurationId = 1000;

/** The configuration that changes the voters: directly if only one voter differs, else a joint configuration. */
function changeOf(current: Configuration, voters: readonly MemberId[]): Configuration {
  const changed = new Set(voters).symmetricDifference(new Set(current.voters));
  return { ...current, voters, outgoingVoters: changed.size > 1 ? current.voters : [] };
}

function configurationOf(core: State): Configuration {
  const last = core.configurations.at(-1);
  assert(last !== undefined, 'every initial member has a configuration');
  return last.configuration;
}

/** Runs one event of a member and its immediate consequences. */
class MemberRun {
  readonly #before: Member;
  readonly #raft: RaftCore;
  readonly #slowDisk: boolean;
  readonly #nowMs: number;
  #disk: Disk;
  #writing: readonly Persist[];
  #held: readonly HeldMessage[];
  readonly #sent: Message[] = [];
  readonly #readsReady: Output['readsReady'][number][] = [];
  readonly #readsRefused: number[] = [];
  readonly #commandsRefused: number[] = [];

  constructor(before: Member, options: RaftOptions, slowDisk: boolean, time: Time) {
    this.#before = before;
    this.#raft = RaftCore.resume(options, cloneState(before.core));
    this.#slowDisk = slowDisk;
    this.#nowMs = msOf(time);
    this.#disk = before.disk;
    this.#writing = before.writing;
    this.#held = before.held;
  }

  get core(): State {
    return this.#raft.state;
  }

  finish(): MemberStep {
    checkDisk(this.#before.disk, this.#disk);
    resetClocks(this.core, this.#nowMs);
    return {
      member: { core: this.core, disk: this.#disk, writing: this.#writing, held: this.#held },
      sent: this.#sent,
      readsReady: this.#readsReady,
      readsRefused: this.#readsRefused,
      commandsRefused: this.#commandsRefused,
    };
  }

  take(event: Exclude<MemberEvent, { type: 'crash' }>): void {
    const { core } = this;
    switch (event.type) {
      case 'deliver':
        if (event.impatient === true) core.election.elapsedTicks = electionTimeoutTicks;
        return this.#input({ type: 'message', message: event.message });
      case 'persist':
        return this.#persistOldest();
      case 'campaign':
        return this.#input({ type: 'campaign' });
      case 'leader-silent':
        return this.#input({ type: 'leader-silent' });
      case 'heartbeat':
        assert(core.role.kind === 'leader');
        return this.#input({ type: 'tick' });
      case 'check-quorum':
        assert(core.role.kind === 'leader');
        core.role.heartbeatElapsedTicks = -1;
        core.role.quorumCheckElapsedTicks = electionTimeoutTicks - 1;
        return this.#input({ type: 'tick' });
      case 'propose':
        return this.#input({
          type: 'propose',
          proposals: [{ id: event.command, data: Uint8Array.of(event.command) }],
        });
      case 'configure':
        return this.#input({
          type: 'propose-configuration',
          id: configurationId,
          configuration: changeOf(configurationOf(core), event.voters),
        });
      case 'read':
        return this.#input({ type: 'read', id: event.id });
      case 'transfer':
        return this.#input({ type: 'transfer-leadership', to: event.to });
      case 'transfer-timeout':
        assert(core.role.kind === 'leader' && core.role.transfer !== null);
        core.role.heartbeatElapsedTicks = -1;
        core.role.transfer.elapsedTicks = electionTimeoutTicks - 1;
        return this.#input({ type: 'tick' });
      case 'unreachable':
        return this.#input({ type: 'peer-unreachable', peer: event.peer });
    }
  }

  #input(input: Input): void {
    const output = this.#raft.step(input, this.#nowMs);
    assert(output.logReads.length === 0, 'all entries are in memory here');
    for (const message of output.messages) this.#send(message);
    if (output.persist !== null) this.#writing = [...this.#writing, output.persist];
    for (const message of output.messagesAfterPersist) {
      if (this.#writing.length === 0) this.#send(message);
      else this.#held = [...this.#held, { message, writes: this.#writing.length }];
    }
    this.#readsReady.push(...output.readsReady);
    this.#readsRefused.push(...output.readsRefused.map(({ id }) => id));
    this.#commandsRefused.push(
      ...output.proposalsRefused.flatMap(({ id }) => (id === configurationId ? [] : [id])),
    );
    this.#apply(output.entriesToApply);
    if (!this.#slowDisk) {
      while (this.#writing.length > 0) this.#persistOldest();
    }
  }

  /** Applies entries at once, so that the core can release more. */
  #apply(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    for (const entry of entries) {
      assert(this.core.log.cache[entry.index - 1] === entry, 'what is applied is in the log');
      assert.equal(this.#disk.log[entry.index - 1]?.term, entry.term, 'what is applied is on the disk');
    }
    this.#input({ type: 'applied', index: last.index });
  }

  #persistOldest(): void {
    const [oldest, ...rest] = this.#writing;
    assert(oldest !== undefined);
    this.#disk = writeTo(this.#disk, oldest);
    this.#writing = rest;
    const held = this.#held.map(({ message, writes }) => ({ message, writes: writes - 1 }));
    this.#held = held.filter(({ writes }) => writes > 0);
    for (const { message, writes } of held) {
      if (writes === 0) this.#send(message);
    }
    this.#input({ type: 'persisted', batch: oldest.batch });
  }

  #send(message: Message): void {
    checkRelease(this.#disk, message);
    this.#sent.push(message);
  }
}

function msOf(time: Time): number {
  return (time * electionTimeoutMs) / 2;
}

/**
 * Resets timers, because timeouts are events here. Also resets the ends of expired leases, which no longer matter.
 */
function resetClocks({ role, election }: State, nowMs: number): void {
  election.elapsedTicks = 0;
  election.timeoutTicks = electionTimeoutTicks;
  if (election.promisedUntilMs !== null && election.promisedUntilMs <= nowMs) election.promisedUntilMs = 0;
  if (role.kind !== 'leader') return;
  role.heartbeatElapsedTicks = 0;
  role.quorumCheckElapsedTicks = 0;
  if (role.transfer !== null) role.transfer.elapsedTicks = 0;
  for (const progress of role.peers.values()) {
    if (progress.promisedUntilMs <= nowMs) progress.promisedUntilMs = 0;
  }
  const { sent } = role.lease;
  while (sent[0] !== undefined && sent[0].sentMs + electionTimeoutMs <= nowMs) sent.shift();
}

/** Whether a recent heartbeat of its leader changes the behaviour of a member. */
export function followsLeader({ core }: Member): boolean {
  return core.role.kind === 'follower' && core.role.leader !== null;
}

/** The part of a member's state that decides its behaviour. Batch numbers are relative to the oldest batch. */
export function essence(member: Member): unknown {
  const { persistence, ...core } = member.core;
  const { nextBatch: _next, pending, ...rest } = persistence;
  return {
    core: {
      ...core,
      persistence: {
        ...rest,
        pending: pending.map(({ term, vote, lastIndex }) => ({ term, vote, lastIndex })),
      },
    },
    disk: member.disk,
    writing: member.writing.map(({ hardState, entries, sync }) => ({ hardState, entries, sync })),
    held: member.held,
  };
}
