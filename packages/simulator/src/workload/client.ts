import { StoreError } from '@quorate/kv';
import type { SessionStamp } from '@quorate/protocol';
import type { RandomStream } from '@quorate/raft/testing';
import { type Call as CallLimits, ReplicaError } from '@quorate/replica';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import type { Life } from '../host/life.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { WorkloadPlan } from '../plan/plan.ts';
import type { Answer } from './call.ts';
import { CallGenerator } from './call-generator.ts';
import { describeAnswer, describeCall } from './call-text.ts';
import { toResult } from './call-translation.ts';
import type { HistoryRecorder, OpenCall } from './history-recorder.ts';
import { proposeAsMany } from './put-many.ts';
import { writtenKey } from './requests.ts';
import { rootAuthor, writerIn } from './root-author.ts';
import { ClientSession } from './client-session.ts';
import { FastWriteClient } from './fast-write-client.ts';

/** The end of a call, as its client knows it. */
type Outcome =
  | { readonly kind: 'answered'; readonly answer: Answer }
  /** The call certainly had no effect. */
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'unknown'; readonly reason: string };

/** The pause after a failure. */
const pauseAfterFailureMs = 50;
/** For how long a client writes without a session after the cluster version was too low for one. */
const withoutSessionMs = 500;

/** A call that was sent, with its place in the client's session. */
type SentCall = {
  readonly asked: OpenCall;
  readonly stamp: SessionStamp | null;
  /** Whether an earlier attempt may have had an effect. */
  readonly isUncertain: boolean;
};

/**
 * A client that makes one call after the other, at random members, until it is stopped. In a session, it repeats a
 * command until it has an answer or gives up.
 */
export class Client {
  readonly #number: number;
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  readonly #cluster: Cluster;
  readonly #workload: WorkloadPlan;
  readonly #random: RandomStream;
  readonly #recorder: HistoryRecorder;
  readonly #generator: CallGenerator;
  /** Null if this client uses none. */
  readonly #session: ClientSession | null;
  /** Null if the members take no one-round-trip writes. */
  readonly #fastWrites: FastWriteClient | null;
  /** The command to send again. */
  #unanswered: SentCall | null = null;
  #favourite: number;
  #noSessionUntilUs = 0;
  #stopped = false;
  /** Ends the current call because the process of its member has ended. */
  #connectionLost: ((host: number) => void) | null = null;

  constructor(parts: {
    readonly number: number;
    readonly kernel: Kernel;
    readonly trace: Trace;
    readonly cluster: Cluster;
    readonly workload: WorkloadPlan;
    readonly random: RandomStream;
    readonly recorder: HistoryRecorder;
    readonly takesFastWrites: boolean;
  }) {
    this.#number = parts.number;
    this.#kernel = parts.kernel;
    this.#trace = parts.trace;
    this.#cluster = parts.cluster;
    this.#workload = parts.workload;
    this.#random = parts.random;
    this.#recorder = parts.recorder;
    this.#generator = new CallGenerator(parts.number, parts.workload, parts.random);
    this.#favourite = parts.random.integer(parts.cluster.members.length);
    const usesSession = parts.random.chance(parts.workload.sessionChance);
    this.#session = usesSession ? new ClientSession(parts.random) : null;
    this.#fastWrites = parts.takesFastWrites
      ? new FastWriteClient(parts.kernel, parts.cluster, parts.random)
      : null;
  }

  start(): void {
    this.#think();
  }

  /** Stops after the current call. */
  stop(): void {
    this.#stopped = true;
  }

  /** Handles the end of the process on this host. */
  processDied(host: number): void {
    this.#connectionLost?.(host);
  }

  #think(): void {
    this.#kernel.schedule(this.#random.exponential(this.#workload.thinkMeanMs * 1000), () => this.#act());
  }

  #act(): void {
    const isOver = this.#recorder.count >= this.#workload.operationsMax;
    if (this.#stopped || (isOver && this.#unanswered === null)) {
      return;
    }
    if (this.#random.chance(0.1)) {
      this.#favourite = this.#random.integer(this.#cluster.members.length);
    }
    const member = this.#cluster.members[this.#favourite];
    const life = member?.life;
    if (member === undefined || member.replica === null || life === null || life === undefined) {
      this.#favourite = this.#random.integer(this.#cluster.members.length);
      this.#kernel.schedule(pauseAfterFailureMs * 1000, () => this.#act());
      return;
    }
    if (this.#session?.isOpen === false && this.#kernel.nowUs >= this.#noSessionUntilUs) {
      this.#openSession(this.#session, member, life);
      return;
    }
    const sent = this.#unanswered ?? this.#next();
    const { asked, stamp } = sent;
    const { call } = asked;
    const isFirstAttempt = this.#unanswered === null;
    this.#unanswered = null;
    this.#trace.detail(
      `c${this.#number}`,
      () => `asks ${member.identity.name}: ${describeCall(call)}${placeText(stamp)}`,
    );
    if (isFirstAttempt && stamp !== null && asked.isFast) {
      const wallMs = member.clock?.wallMs() ?? 0;
      const write = { call, session: stamp, author: rootAuthor };
      this.#fastWrites?.send(write, wallMs, (isComplete) => this.#fastWriteEnded(sent, isComplete));
      return;
    }
    let open = true;
    const end = (outcome: Outcome): void => {
      if (open) {
        open = false;
        this.#connectionLost = null;
        this.#ended(sent, outcome);
      }
    };
    // The client waits a little longer than the deadline that it sends to the member.
    this.#kernel.schedule(this.#workload.deadlineMs * 1500, () =>
      end({ kind: 'unknown', reason: 'no answer in time' }),
    );
    this.#connectionLost = (host) => {
      if (host === member.identity.host) {
        this.#kernel.schedule(1000, () => end({ kind: 'unknown', reason: 'the connection is lost' }));
      }
    };
    // The call is an event of the process, so a paused process handles it when it is resumed.
    life.after(0, () => {
      this.#perform(member, sent, this.#cancellation()).then(
        (answer) => this.#answered(life.alive, end, { kind: 'answered', answer }),
        (error: unknown) => this.#answered(life.alive, end, outcomeOf(error)),
      );
    });
  }

  /** Ignores the answer of a process that died in the same event. */
  #answered(alive: boolean, end: (outcome: Outcome) => void, outcome: Outcome): void {
    if (alive) {
      end(outcome);
    }
  }

  /** A signal that cancels a call after a random time, or usually null. */
  #cancellation(): AbortSignal | null {
    if (!this.#random.chance(this.#workload.cancelChance)) {
      return null;
    }
    const controller = new AbortController();
    this.#kernel.schedule(this.#random.exponential(5000), () => controller.abort());
    return controller.signal;
  }

  /** Opens a session, and goes on when that has succeeded or failed. */
  #openSession(session: ClientSession, member: SimulatedMember, life: Life): void {
    let isOver = false;
    const goOn = (id: bigint | null): void => {
      if (isOver) return;
      isOver = true;
      if (id !== null) session.opened(id);
      this.#think();
    };
    const { deadlineMs } = this.#workload;
    this.#kernel.schedule(deadlineMs * 1500, () => goOn(null));
    life.after(0, () => {
      const { replica, clock } = member;
      if (replica === null || clock === null) return;
      const call = { deadlineMs: clock.monotonicMs() + deadlineMs, author: writerIn(this.#cluster) };
      replica.sessions.open(0, call).then(
        ({ id }) => goOn(life.alive ? id : null),
        (error: unknown) => {
          if (error instanceof ReplicaError && error.code === 'cluster-version-too-low') {
            this.#noSessionUntilUs = this.#kernel.nowUs + withoutSessionMs * 1000;
          }
          goOn(null);
        },
      );
    });
  }

  #fastWriteEnded(sent: SentCall, isComplete: boolean): void {
    if (!isComplete) {
      this.#trace.detail(`c${this.#number}`, () => 'gets too few acknowledgements, and asks the leader');
      this.#unanswered = { ...sent, isUncertain: true };
      this.#act();
      return;
    }
    this.#session?.ended();
    this.#recorder.complete(sent.asked, writtenKey(sent.asked.call));
    this.#trace.detail(`c${this.#number}`, () => 'has enough acknowledgements');
    this.#think();
  }

  #next(): SentCall {
    const call = this.#generator.next();
    const stamp = call.kind === 'command' ? (this.#session?.next() ?? null) : null;
    const place = stamp === null ? null : `${stamp.session} ${stamp.sequence}`;
    const isFast = stamp !== null && this.#fastWrites?.takes(call) === true;
    return { asked: this.#recorder.invoked(this.#number, call, place, isFast), stamp, isUncertain: false };
  }

  async #perform(
    member: SimulatedMember,
    { asked: { call }, stamp }: SentCall,
    signal: AbortSignal | null,
  ): Promise<Answer> {
    const { replica, clock } = member;
    if (replica === null || clock === null) {
      throw new ReplicaError('stopped', 'the process has ended');
    }
    const deadlineMs = clock.monotonicMs() + this.#workload.deadlineMs;
    const options: CallLimits = {
      deadlineMs,
      author: writerIn(this.#cluster),
      ...(signal === null ? {} : { signal }),
      ...(stamp === null ? {} : { session: stamp }),
    };
    if (call.kind === 'command') {
      // A repetition at another member may have the other form.
      const mayJoin = stamp !== null && (stamp.nonce + this.#cluster.members.indexOf(member)) % 2 === 0;
      const propose = mayJoin
        ? proposeAsMany(replica, call.body, options)
        : replica.propose(call.body, options);
      return { kind: 'command', response: await propose };
    }
    if (!call.request.serializable) {
      await replica.linearize(options);
    }
    return { kind: 'range', response: replica.store.range(call.request, rootAuthor) };
  }

  #learn(answer: Answer): void {
    const result = toResult(answer);
    if (result !== null) {
      this.#generator.learn(result);
    }
  }

  #ended(sent: SentCall, outcome: Outcome): void {
    const { asked, stamp } = sent;
    const isUncertain = sent.isUncertain || outcome.kind === 'unknown';
    if (outcome.kind !== 'answered' && stamp !== null && this.#session?.repeats() === true) {
      this.#unanswered = { ...sent, isUncertain };
      this.#trace.detail(`c${this.#number}`, () => `gets no answer, and asks again: ${outcome.reason}`);
      this.#favourite = this.#random.integer(this.#cluster.members.length);
      this.#kernel.schedule(pauseAfterFailureMs * 1000, () => this.#act());
      return;
    }
    if (stamp !== null) this.#session?.ended();
    switch (outcome.kind) {
      case 'answered':
        this.#recorder.answered(asked, outcome.answer);
        this.#learn(outcome.answer);
        this.#trace.detail(`c${this.#number}`, () => `is told ${describeAnswer(outcome.answer)}`);
        return this.#think();
      case 'unknown':
        this.#recorder.unknown(asked);
        break;
      case 'failed':
        if (isUncertain) this.#recorder.unknown(asked);
        else this.#recorder.failed(asked);
        break;
    }
    this.#trace.detail(
      `c${this.#number}`,
      () => `gets no answer to ${describeCall(asked.call)}: ${outcome.reason}`,
    );
    this.#favourite = this.#random.integer(this.#cluster.members.length);
    this.#kernel.schedule(pauseAfterFailureMs * 1000, () => this.#act());
  }
}

function placeText(stamp: SessionStamp | null): string {
  return stamp === null ? '' : `, as write ${stamp.sequence} of session ${stamp.session.toString(16)}`;
}

function outcomeOf(error: unknown): Outcome {
  if (error instanceof StoreError) {
    if (error.code === 'installing') {
      return { kind: 'failed', reason: error.code };
    }
    // The write has taken effect.
    if (error.code === 'answer-lost') {
      return { kind: 'unknown', reason: error.code };
    }
    return { kind: 'answered', answer: { kind: 'refused', code: error.code } };
  }
  if (error instanceof ReplicaError) {
    const isUnknown = error.code === 'unknown-outcome' || error.code === 'cancelled';
    return { kind: isUnknown ? 'unknown' : 'failed', reason: error.code };
  }
  // A failed store, for example after an error of its engine, rejects with that failure.
  return { kind: 'unknown', reason: String(error) };
}
