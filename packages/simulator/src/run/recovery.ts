import { EngineError, readAtOnce, StoreError, thisMember } from '@quorate/kv';
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import type { Cluster } from '../cluster/cluster.ts';
import type { Report } from '../cluster/run-observer.ts';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import type { Life } from '../host/life.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { RunPlan } from '../plan/plan.ts';
import type { Answer, Call } from '../workload/call.ts';
import type { HistoryRecorder } from '../workload/history-recorder.ts';
import { put, rangeRequest, toBytes } from '../workload/requests.ts';
import { rootAuthor } from '../workload/root-author.ts';

/** The number of the first client that sends requests to recovering members. */
const recoveryClient = 1000;
/** The interval of requests to a member that has not answered. */
const retryMs = 100;
/** The time that TCP and restarts may need before Raft can make progress. */
const settlingMs = 6000;
/** The number of election timeouts that the cluster may need after that. */
const boundElectionTimeouts = 20;
/** The ten minutes after which an idle client session ends, on a slow clock. */
const sessionsEndMs = 720_000;

/**
 * Checks liveness. After the end of all faults, every usable member must accept a write and serve a linearizable read
 * within a bound of simulated time, and all must reach the same applied index. Each that is meant to vote must have its vote.
 */
export class Recovery {
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  readonly #cluster: Cluster;
  readonly #recorder: HistoryRecorder;
  readonly #report: Report;
  readonly #boundMs: number;
  readonly #mayBeFull: boolean;
  readonly #waiting = new Set<SimulatedMember>();
  #recovered: readonly SimulatedMember[] = [];
  #finished = false;
  #startedUs = 0;

  constructor(parts: {
    readonly kernel: Kernel;
    readonly trace: Trace;
    readonly cluster: Cluster;
    readonly plan: RunPlan;
    readonly recorder: HistoryRecorder;
    readonly report: Report;
  }) {
    this.#kernel = parts.kernel;
    this.#trace = parts.trace;
    this.#cluster = parts.cluster;
    this.#recorder = parts.recorder;
    this.#report = parts.report;
    this.#mayBeFull = parts.plan.ballast !== undefined;
    this.#boundMs = boundMs(parts.plan, lastIndexOf(parts.cluster));
    this.#startedUs = parts.kernel.nowUs;
  }

  get isDone(): boolean {
    return this.#finished;
  }

  /** Whether a member took part in the check. One that joined later may still lag behind. */
  includes(member: SimulatedMember): boolean {
    return this.#recovered.includes(member);
  }

  /** The simulated time that the cluster needed, in milliseconds. */
  tookMs = 0;

  start(): void {
    for (const member of this.#cluster.usable) {
      this.#waiting.add(member);
      this.#ask(member);
    }
    this.#awaitDeadline(0);
    this.#converge();
  }

  #awaitDeadline(waitedMs: number): void {
    const deadlineMs = waitedMs + this.#boundMs;
    this.#kernel.schedule(this.#boundMs * 1000, () => {
      if (this.#finished) return;
      if (this.#cluster.transfers.extendDeadline()) {
        this.#awaitDeadline(deadlineMs);
      } else if (this.#mayBeFull && this.#cluster.usable.some(isFullOfAnswers)) {
        this.#kernel.schedule(sessionsEndMs * 1000, () => this.#judge(deadlineMs + sessionsEndMs));
      } else {
        this.#judge(deadlineMs);
      }
    });
  }

  /** Sends requests to a member until it has served them, and starts again when its process has changed. */
  #ask(member: SimulatedMember): void {
    let asked: Life | null = null;
    const poll = (): void => {
      if (this.#finished || !this.#waiting.has(member)) {
        return;
      }
      const { life } = member;
      if (life !== null && life !== asked && member.replica !== null) {
        asked = life;
        life.after(0, () => {
          this.#serve(member).then(
            () => this.#waiting.delete(member),
            (error: unknown) => {
              const code = error instanceof StoreError ? error.code : null;
              const passes = code === 'installing' || (code === 'no-space' && this.#mayBeFull);
              // An engine that fails ends the process, and `judgeProcessEnd` says whether it may.
              if (!(error instanceof ReplicaError || error instanceof EngineError || passes)) {
                throw error; // Nobody handles it, so that the run is judged to have failed.
              }
              this.#trace.detail(member.identity.name, () => `does not serve yet: ${String(error)}`);
              asked = null;
            },
          );
        });
      }
      this.#kernel.schedule(retryMs * 1000, poll);
    };
    poll();
  }

  /** Sends a write and a read of all keys. They are in the history like other calls. */
  async #serve(member: SimulatedMember): Promise<void> {
    if (this.#mayBeFull) await this.#disarmLost(member);
    const everything = rangeRequest({ key: toBytes('\0'), rangeEnd: toBytes('\0') });
    await this.#record(member, put('recovery', `${member.identity.name}.${this.#recorder.tick()}`));
    await this.#record(member, { kind: 'range', request: everything });
  }

  /** Each member clears its own alarm NOSPACE, so that of a member which is lost for good needs the operator. */
  async #disarmLost({ replica }: SimulatedMember): Promise<void> {
    if (replica === null) return;
    for (const { alarm, memberID } of replica.store.alarms()) {
      const isUsable = this.#cluster.usable.some(({ identity }) => identity.id === memberID);
      const isRemoved = !replica.status().configuration.addresses.some(({ id }) => id === memberID);
      if (alarm !== AlarmType.NOSPACE || isUsable || isRemoved) continue;
      await replica.propose(
        { $case: 'alarm', alarm: { action: AlarmAction.DEACTIVATE, alarm, memberID } },
        { deadlineMs: replica.clock.monotonicMs() + 1000, author: thisMember },
      );
    }
  }

  async #record(member: SimulatedMember, call: Call): Promise<void> {
    const asked = this.#recorder.invoked(recoveryClient + member.identity.host, call);
    try {
      this.#recorder.answered(asked, await this.#perform(member, call));
    } catch (error) {
      if (error instanceof ReplicaError && error.code !== 'unknown-outcome') this.#recorder.failed(asked);
      else this.#recorder.unknown(asked);
      throw error;
    }
  }

  async #perform(member: SimulatedMember, call: Call): Promise<Answer> {
    const { replica, clock } = member;
    if (replica === null || clock === null) {
      throw new ReplicaError('stopped', 'the process has ended');
    }
    // The version may still be too low for a user.
    const author = this.#cluster.plan.versions === undefined ? rootAuthor : thisMember;
    const options = { deadlineMs: clock.monotonicMs() + 1000, author };
    if (call.kind === 'command') {
      return { kind: 'command', response: await replica.propose(call.body, options) };
    }
    await replica.linearize(options);
    return { kind: 'range', response: replica.store.range(call.request, rootAuthor) };
  }

  #converge(): void {
    if (this.#finished) {
      return;
    }
    for (const member of this.#waiting) {
      if (!this.#cluster.usable.includes(member)) {
        this.#waiting.delete(member);
      }
    }
    if (this.#waiting.size === 0 && this.#haveConverged() && this.#withoutVote().length === 0) {
      this.#finished = true;
      this.#recovered = [...this.#cluster.usable];
      this.tookMs = (this.#kernel.nowUs - this.#startedUs) / 1000;
      this.#trace.story(
        'cluster',
        `serves again on every member, ${this.tookMs.toFixed(0)} ms after the faults`,
      );
      return;
    }
    this.#kernel.schedule(retryMs * 1000, () => this.#converge());
  }

  /** The names of the members that are learners against the will of the operator. They refuse clients. */
  #withoutVote(): readonly string[] {
    return this.#cluster.meantToVote
      .filter(({ core, identity }) => core?.configuration.learners.includes(identity.id) === true)
      .map(({ identity }) => identity.name);
  }

  #haveConverged(): boolean {
    const { usable } = this.#cluster;
    const first = usable[0]?.replica?.status();
    return usable.every(({ replica, engines }) => {
      const status = replica?.status();
      return (
        // A damaged engine may be noticed only when the members compare their records.
        !engines.isDamaged &&
        first !== undefined &&
        status !== undefined &&
        status.appliedIndex === first.appliedIndex &&
        status.lastIndex === status.appliedIndex
      );
    });
  }

  #judge(waitedMs: number): void {
    if (this.#finished) {
      return;
    }
    const states = this.#cluster.usable.map(({ identity, replica }) => {
      const status = replica?.status();
      const state =
        status === undefined
          ? 'down'
          : `${status.role} in term ${status.term}, log ${status.lastIndex}, commit ${status.commitIndex}, applied ${status.appliedIndex}`;
      return `${identity.name} ${state}`;
    });
    const waiting = [...this.#waiting].map((member) => member.identity.name);
    const names = waiting.length > 0 ? waiting : this.#withoutVote();
    const who =
      names.length > 0 ? `${names.join(', ')} did not serve` : 'the members did not come to the same state';
    this.#report({
      property: 'liveness',
      explanation: `${who} within ${waitedMs} ms after all faults had ended: ${states.join('; ')}`,
    });
  }
}

/** Whether a member lacks the room to clear its alarm only because of the answers that it keeps for killed clients. */
function isFullOfAnswers({ replica }: SimulatedMember): boolean {
  if (replica === null || replica.store.isInstalling) return false;
  const { sessions, sizeInUseBytes } = replica.store;
  const keptBytes = readAtOnce(sessions.latest(sessions.size)).reduce(
    (sum, { answerBytes }) => sum + answerBytes,
    0,
  );
  const excessBytes = sizeInUseBytes - replica.spaceQuotaBytes * 0.9;
  return excessBytes > 0 && excessBytes <= keptBytes;
}

/** The last log index of any running member. */
function lastIndexOf(cluster: Cluster): number {
  return Math.max(0, ...cluster.members.map(({ replica }) => replica?.status().lastIndex ?? 0));
}

function boundMs(plan: RunPlan, logLength: number): number {
  const { tickMs, electionTimeoutTicks, disk, network, mode, transfer, workload } = plan;
  // In vanilla mode a follower gets one entry per round trip, and may need all of them.
  const catchUpUs = mode === 'vanilla' ? logLength * (6 * network.delayMeanUs + 4 * disk.syncMeanUs) : 0;
  // A follower that needs a snapshot fetches it in small parts.
  const pieces = (logLength * (workload.valueBytes + 100)) / transfer.chunkMaxBytes;
  const transferUs = pieces * (6 * network.delayMeanUs + disk.syncMeanUs);
  const disksUs = disk.syncMeanUs * 200;
  return (
    settlingMs +
    boundElectionTimeouts * tickMs * electionTimeoutTicks +
    (disksUs + catchUpUs + transferUs) / 1000
  );
}
