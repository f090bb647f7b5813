import { QuorateError, type QuorateErrorCode } from '@quorate/client';
import { sessionsService } from '@quorate/protocol';
import type { RandomStream } from '@quorate/raft/testing';
import { ClientProcess } from '../clients/client-process.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import { describeStoreOperation } from '../linearizability/store-description.ts';
import type { Fault } from '../plan/fault.ts';
import type { WorkloadPlan } from '../plan/plan.ts';
import type { Answer, Call } from './call.ts';
import { CallGenerator } from './call-generator.ts';
import { isStateDependent, toOperation, toResult } from './call-translation.ts';
import type { HistoryRecorder, OpenCall } from './history-recorder.ts';
import { blindWriteOf, performCall } from './perform-call.ts';
import { commandKey, writtenKey } from './requests.ts';
import { SessionProxy } from './session-proxy.ts';

/** The most calls of one client at a time. */
const openCallsMax = 6;
const pauseAfterFailureMs = 50;
/** In a run with faults, the probability for each call that the client's connections break a moment later. */
const breakChance = 0.02;

/** The errors that faults explain, besides outages. Any other one is a violation. */
const faultErrors: ReadonlySet<QuorateErrorCode> = new Set<QuorateErrorCode>([
  'unknown-outcome',
  'answer-lost',
  'cancelled',
  'corrupt',
  'learner',
]);

export type KeyValueClientParts = {
  readonly number: number;
  readonly kernel: Kernel;
  readonly trace: Trace;
  readonly cluster: Cluster;
  readonly workload: WorkloadPlan;
  readonly random: RandomStream;
  readonly recorder: HistoryRecorder;
  /** Those of the run. Default: none. */
  readonly faults?: readonly Fault[];
};

/**
 * A program that reads and writes keys by the real client, and records its calls. It often makes several calls in one
 * iteration, which the client batches. Now and then it restarts, with other endpoints and a new session.
 */
export class KeyValueClient {
  readonly #parts: KeyValueClientParts;
  readonly #name: string;
  readonly #generator: CallGenerator;
  readonly #usesSessions: boolean;
  /** The writes under way, by `commandKey`. */
  readonly #writes = new Map<string, OpenCall>();
  /** The client session of the latest write. */
  #session = 0n;
  #hasEndedSession = false;
  #openCalls = 0;
  #hasFailed = false;
  #isStopped = false;

  constructor(parts: KeyValueClientParts) {
    this.#parts = parts;
    this.#name = `c${parts.number}`;
    this.#generator = new CallGenerator(parts.number, parts.workload, parts.random);
    this.#usesSessions = parts.random.chance(parts.workload.sessionChance);
  }

  start(): void {
    void this.#run();
  }

  /** Begins no more calls. */
  stop(): void {
    this.#isStopped = true;
  }

  async #run(): Promise<void> {
    const { workload, random, recorder, faults = [] } = this.#parts;
    let process = this.#startProcess();
    for (;;) {
      const count = random.chance(0.2) ? random.between(2, 4) : 1;
      await process.sleep(random.exponential(count * workload.thinkMeanMs));
      if (this.#hasFailed || this.#openCalls + count > openCallsMax) await process.sleep(pauseAfterFailureMs);
      if (this.#isStopped || recorder.count >= workload.operationsMax) return;
      // A program that cancels calls may also crash during them.
      const mayEnd = this.#openCalls === 0 || workload.cancelChance > 0;
      const isStuck = this.#hasFailed && process.client.endpoints.length === 1;
      if (mayEnd && random.chance(isStuck ? 0.5 : 0.03)) {
        process.kill();
        process = this.#startProcess();
      }
      this.#hasFailed = false;
      if (random.chance(0.01)) process.skew.wallOffsetMs = random.between(-2000, 2000);
      const arePuts = count > 1 && workload.weights.put > 0 && random.chance(0.4);
      for (let made = 0; made < count && this.#openCalls < openCallsMax; made += 1) {
        void this.#call(process, this.#generator.next(arePuts ? 'put' : null));
      }
      if (random.chance(faults.length > 0 ? count * breakChance : 0)) this.#breakSoon(process);
      if (faults.length > 0 && random.chance(breakChance)) this.#endSession(process);
    }
  }

  /** Often a write has then taken effect, and its answer is lost. */
  #breakSoon(process: ClientProcess): void {
    process.clock.setTimer(this.#parts.random.exponential(3), () => process.breakConnections());
  }

  /** Stands for an expiry, for which runs are too short. Not with nilext, where an expiry spares unordered writes. */
  #endSession(process: ClientProcess): void {
    if (this.#session === 0n || this.#parts.cluster.plan.mode === 'nilext') return;
    this.#hasEndedSession = true;
    void process.ask(sessionsService.methods.close, { session: this.#session });
  }

  #startProcess(): ClientProcess {
    const { kernel, cluster, workload, random } = this.#parts;
    this.#writes.clear();
    this.#hasEndedSession = false;
    this.#openCalls = 0;
    // A client with one endpoint stays with its member, even if that is a deposed leader.
    const hosts =
      workload.host === undefined ? cluster.members.map(({ identity }) => identity.host) : [workload.host];
    const intercept = new SessionProxy(this.#usesSessions, (body, { session, sequence }) => {
      this.#session = session;
      const write = this.#writes.get(commandKey(body));
      if (write !== undefined) write.writeId = `${session} ${sequence}`;
    });
    const process = new ClientProcess(
      { name: this.#name, kernel, cluster, random },
      {
        client: { timeoutMs: workload.deadlineMs, preferLeader: random.chance(0.5) },
        hosts: random.chance(0.4) ? [random.pick(hosts)] : hosts,
        intercept,
      },
    );
    process.skew.wallOffsetMs = random.pick([0, 0, -500, 300]);
    return process;
  }

  async #call(process: ClientProcess, call: Call): Promise<void> {
    const { number, cluster, random, recorder } = this.#parts;
    const key = call.kind === 'command' ? commandKey(call.body) : null;
    // The proxy could not tell two equal writes apart.
    if (key !== null && this.#writes.has(key)) return;
    const mayBeFast = cluster.plan.mode === 'nilext' && this.#usesSessions && random.chance(0.8);
    const writeBlindly = mayBeFast ? blindWriteOf(call) : null;
    const open = recorder.invoked(number, call);
    if (key !== null) this.#writes.set(key, open);
    this.#openCalls += 1;
    this.#tell(open, null, 'is called');
    const options = { signal: this.#cancellation(process) };
    try {
      if (writeBlindly === null) {
        this.#answered(open, await performCall(process.client, call, options));
      } else {
        await writeBlindly(process.client, options);
        recorder.complete(open, writtenKey(call));
        this.#tell(open, null, 'is complete');
      }
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      this.#failed(open, error);
    }
    this.#openCalls -= 1;
    if (key !== null) this.#writes.delete(key);
  }

  /** A signal that cancels a call after a random time, or usually none. */
  #cancellation({ clock }: ClientProcess): AbortSignal | undefined {
    const { random, workload } = this.#parts;
    if (!random.chance(workload.cancelChance)) return undefined;
    const controller = new AbortController();
    clock.setTimer(random.exponential(5), () => controller.abort(null));
    return controller.signal;
  }

  #answered(open: OpenCall, answer: Answer): void {
    this.#parts.recorder.answered(open, answer);
    this.#tell(open, answer, 'is answered');
    const result = toResult(answer);
    if (result !== null) this.#generator.learn(result);
  }

  #failed(open: OpenCall, error: QuorateError): void {
    const { code, outcome } = error;
    if (isStateDependent(code)) return this.#answered(open, { kind: 'refused', code });
    if (code === 'database-full') return this.#answered(open, { kind: 'refused', code: 'no-space' });
    if (code === 'quota-exceeded') return this.#answered(open, { kind: 'refused', code });
    this.#hasFailed = true;
    if (outcome === 'unknown') this.#parts.recorder.unknown(open);
    else this.#parts.recorder.failed(open);
    this.#tell(open, null, `fails with ${code}, outcome ${outcome}: ${error.message}`);
    if (error.isOutage || faultErrors.has(code)) return;
    // The call ran out of time before it succeeded in a new session.
    if (code === 'session-expired' && this.#hasEndedSession) return;
    this.#parts.trace.story(
      this.#name,
      `gets an error from ${error.endpoint} that no fault explains: ${code}`,
    );
    throw error;
  }

  #tell({ call, writeId }: OpenCall, answer: Answer | null, what: string): void {
    this.#parts.trace.detail(this.#name, () => {
      const text = describeStoreOperation(toOperation(call), answer && toResult(answer));
      return `${text}${writeId === null ? '' : ` (session and sequence ${writeId})`} ${what}`;
    });
  }
}
