import { randomInt } from 'node:crypto';
import {
  type ApplyResult,
  clusterVersionMax,
  type CommandBody,
  type CommandResponse,
  encodeCommand,
  MemoryEngine,
  Store,
} from '@quorate/kv';
import type { DurableWrite } from '@quorate/protocol';
import { type Entry, type MemberId, toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import {
  type Call,
  type CancelSignal,
  type Clock,
  defaultVersionPolicy,
  LargestPrefixes,
  type LeaseDriver,
  LeaseService,
  type MembershipChange,
  type MembershipOutcome,
  ReadTurns,
  ReplicaError,
  type ReplicaStatus,
  type SessionDriver,
  SessionService,
} from '@quorate/replica';
import type { Member } from '../member.ts';
import { RecordingLogger } from './recording-logger.ts';

/**
 * A member without consensus: what is proposed is applied at once. The state machine is the real one. A test
 * decides who leads, how long things take, and what fails.
 */
export class SoloMember implements Member {
  readonly clock: Clock;
  readonly logger = new RecordingLogger();
  readonly store: Store;
  readonly id = toMemberId(0xabcn);
  readonly leases: LeaseService;
  readonly sessions: SessionService;
  /** What was recorded. Without consensus there is nothing to order. */
  readonly recorded: DurableWrite[] = [];
  takesFastWrites = false;
  readonly fastWrites: Member['fastWrites'];
  /** Like a new cluster, it has the highest version. */
  clusterVersion: Member['clusterVersion'] = {
    current: clusterVersionMax,
    policy: defaultVersionPolicy,
    isServed: true,
    obstacle: null,
    raiseBeforeServing: async () => undefined,
    members: async () => [
      { id: this.id, announced: { release: 'test', versionMax: clusterVersionMax, isHolding: false } },
    ],
    raise: async () => clusterVersionMax,
  };
  readonly readTurns: ReadTurns;
  /** It records no times. */
  readonly revisionTimes: Member['revisionTimes'] = { spans: () => [] };
  readonly largestPrefixes: Member['largestPrefixes'];
  readonly peer = toMemberId(0xdefn);
  /** The calls that were let through, in order. */
  readonly proposals: { readonly body: CommandBody; readonly call: Call }[] = [];
  readonly reads: Call[] = [];
  readonly changes: MembershipChange[] = [];
  leader: MemberId | null = this.id;
  /** Whether this member has a vote. */
  votes = true;
  /** Whether it was added to become a voter. */
  becomesVoter = false;
  /** What every further proposal, read and transfer fails with. */
  failure: Error | null = null;
  isIsolated = false;
  historyId: bigint | undefined = undefined;
  restoredFrom: readonly bigint[] | null = null;
  readonly health = { isRefusing: false, diskHungMs: 0 };
  spaceQuotaBytes = 2 * 1024 * 1024 * 1024;
  /** Proposals and reads wait for it. */
  gate: Promise<void> = Promise.resolve();
  #index = 0;

  constructor(clock: Clock, store: Store = Store.open(new MemoryEngine())) {
    this.clock = clock;
    this.store = store;
    const takesFastWrites = (): boolean => this.takesFastWrites;
    this.fastWrites = {
      get isOffered() {
        return takesFastWrites();
      },
      record: async (_voters, writes) => {
        this.recorded.push(...writes);
        const acknowledged = writes.map(({ write }) => write?.session?.sequence ?? 0);
        return { term: toTerm(7), leads: true, acknowledged, mayHaveOthers: false };
      },
    };
    this.readTurns = new ReadTurns(clock);
    this.largestPrefixes = new LargestPrefixes(this);
    const leader = (): MemberId | null => this.leader;
    const driver = {
      memberId: this.id,
      store: this.store,
      clock,
      random: { integer: (limit) => randomInt(limit) },
      logger: this.logger,
      electionTimeoutMs: 1_000,
      options: { tickMs: 100, limits: this },
      core: {
        get leader() {
          return leader();
        },
        role: 'leader',
        term: toTerm(7),
      },
      propose: async (body, call) => this.propose(body, call),
      proposeOnce: async (body, call) => this.propose(body, call),
      linearize: async (call) => this.linearize(call),
      readTurns: this.readTurns,
      callPeer: async () => {
        throw new ReplicaError('no-leader', 'this member has no peers');
      },
    } satisfies LeaseDriver & SessionDriver;
    this.leases = new LeaseService(driver);
    this.sessions = new SessionService(driver);
    // As after the first entry of its term.
    this.applied([]);
    this.store.onWatchersBehind(() => clock.defer(() => this.#feedWatchers()));
  }

  async propose(body: CommandBody, call: Call): Promise<CommandResponse> {
    this.proposals.push({ body, call });
    await this.#pass(call);
    this.store.validate(body, call.author);
    this.#index += 1;
    const data = encodeCommand({ requestId: undefined, body, session: call.session, author: call.author });
    const results = this.store.apply([{ index: this.#index, term: 7, data }]);
    this.applied(results);
    const [result] = results;
    if (result === undefined) throw new Error('the command was not applied');
    if (!result.outcome.ok) throw result.outcome.error;
    return result.outcome.response;
  }

  /** The state machine has applied commands. */
  applied(results: readonly ApplyResult[]): void {
    const last: Entry = { kind: 'no-op', index: toLogIndex(this.#index), term: toTerm(7) };
    this.leases.applied({ results, last });
  }

  async linearize(call: Call): Promise<void> {
    this.reads.push(call);
    await this.#pass(call);
  }

  async transferLeadership(to: MemberId, call: Call): Promise<void> {
    await this.#pass(call);
    if (to !== this.peer)
      throw new ReplicaError('bad-transferee', 'leadership can only go to a voting member');
  }

  async requestLeadershipTransfer(to: MemberId, call: Call): Promise<void> {
    return this.transferLeadership(to, call);
  }

  /** Answers with what is asked for, but for what `failure` says. */
  async changeMembership(changes: readonly MembershipChange[], call: Call): Promise<MembershipOutcome> {
    this.changes.push(...changes);
    await this.#pass(call);
    const { configuration } = this.status();
    const added = changes.flatMap((change, index) =>
      change.kind === 'add' ? [{ id: toMemberId(BigInt(0x111 + index)), change }] : [],
    );
    return {
      added: added.map(({ id }) => id),
      configuration: {
        ...configuration,
        learners: [...added.map(({ id }) => id), ...configuration.learners],
        addresses: [
          ...added.map(({ id, change: { name, peerUrls } }) => ({ id, name, peerUrls })),
          ...configuration.addresses,
        ],
      },
    };
  }

  status(): ReplicaStatus {
    const members = [this.id, this.peer];
    return {
      memberId: this.id,
      clusterId: 0xc1n,
      historyId: this.historyId,
      role: this.leader === this.id ? 'leader' : 'follower',
      term: toTerm(7),
      leader: this.leader,
      commitIndex: toLogIndex(this.#index),
      appliedIndex: toLogIndex(this.#index),
      firstIndex: toLogIndex(1),
      lastIndex: toLogIndex(this.#index),
      configuration: {
        voters: [this.votes ? this.id : this.peer],
        outgoingVoters: [],
        learners: [this.votes ? this.peer : this.id],
        learnersNext: [],
        addresses: members.map((id, index) => ({
          id,
          name: `n${index}`,
          peerUrls: [`http://10.0.0.${index}:2380`],
          ...(this.becomesVoter && id === this.id ? { becomesVoter: true } : {}),
        })),
      },
    };
  }

  #feedWatchers(): void {
    if (this.store.feedWatchers()) this.clock.defer(() => this.#feedWatchers());
  }

  async #pass(call: Call): Promise<void> {
    const { promise: deadline, resolve } = Promise.withResolvers<'late'>();
    const timer = this.clock.setTimer(call.deadlineMs - this.clock.monotonicMs(), () => resolve('late'));
    const outcome = await Promise.race([this.gate, aborted(call.signal), deadline]);
    timer.cancel();
    if (outcome === 'late') throw new ReplicaError('no-leader', 'no leader was known until the deadline');
    if (call.signal?.aborted === true) throw new ReplicaError('cancelled', 'the caller gave up');
    if (this.failure !== null) throw this.failure;
  }
}

async function aborted(signal: CancelSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    signal?.addEventListener('abort', () => resolve(), { once: true });
  });
}
