import { setTimeout as pause } from 'node:timers/promises';
import { type CallOptions, type ClusterMember, QuorateError, type QuorateErrorCode } from '@quorate/client';
import { readClusterReport } from '@quorate/client/reports';
import { AlarmType, type ClusterReport } from '@quorate/protocol';
import { isStaleMessage } from '@quorate/text/findings';
import type { ConnectionOptions } from '../connection/connection.ts';
import type { LocatedMember } from '../connection/located-member.ts';
import type { Invocation } from '../invocation.ts';
import type { Answer } from './survey.ts';

/** Whether a voter follows the leader, and has applied what was committed before it was asked. */
export type Service =
  /** `members` are those of the cluster now, if the voter has told them. */
  | { readonly kind: 'serves'; readonly members?: readonly ClusterMember[] }
  /** `reason` follows the name of the voter in a sentence. */
  | { readonly kind: 'out' | 'unknown'; readonly reason: string };

type Surveyed = LocatedMember & Answer;

/** Other errors, such as overload, say nothing about a member's place in its cluster. */
const outOfService: ReadonlySet<QuorateErrorCode> = new Set<QuorateErrorCode>([
  'no-leader',
  'leader-changed',
  'deadline-exceeded',
  'unavailable',
  'learner',
  'corrupt',
]);

/** A voter without a leader may be in an election. A long `--timeout` is for slow answers, not for waiting until it has one. */
const electionMaxMs = 3_000;

/** A voter has this long to reach the commit index of the first report. */
const catchingUp = { reportsMax: 10, pauseMs: 250 };

/**
 * Finds out which voters are in service. A linearizable read proves that, under any load and in every release. A voter
 * that this host cannot ask by itself, as behind a load balancer, is judged by what it tells the others.
 */
export class ServiceProbe {
  readonly #cli: Invocation;
  readonly #options: ConnectionOptions;
  readonly #call: CallOptions;

  constructor(cli: Invocation, options: ConnectionOptions, call: CallOptions) {
    this.#cli = cli;
    this.#options = options;
    this.#call = call;
  }

  /** The service of each of `voters`, by id. `members` are all that were surveyed. */
  async all(
    voters: readonly Surveyed[],
    members: readonly Surveyed[],
  ): Promise<ReadonlyMap<bigint, Service>> {
    const hasLeader = members.some(({ status }) => status !== null && status.leader !== 0n);
    const found = new Map<bigint, Service>();
    await Promise.all(
      voters.map(async (voter) => {
        const service = answersItself(voter, members) ? await this.#read(voter, hasLeader) : null;
        if (service !== null) found.set(voter.member.id, service);
      }),
    );
    const rest = voters.map(({ member }) => member.id).filter((id) => !found.has(id));
    return rest.length === 0 ? found : new Map([...found, ...(await this.#byReports(rest))]);
  }

  /** The members that the one at this endpoint does not reach. None if it cannot tell. */
  async unreachedFrom(endpoints: string): Promise<readonly bigint[]> {
    const report = await this.#report({ ...this.#options, endpoints });
    if (typeof report === 'string') return [];
    return report.members.flatMap(({ id, state }) => (state ? [] : id));
  }

  /** Null if the answer decides nothing. */
  async #read({ endpoint, status }: Surveyed, hasLeader: boolean): Promise<Service | null> {
    if (endpoint === null || status === null) return null;
    if (status.errors.some(namesHungDisk)) return { kind: 'out', reason: 'has a disk that hangs' };
    if (status.errors.some(isStaleMessage)) return { kind: 'out', reason: 'has the alarm STALE' };
    if (status.errors.some(namesLowVersion))
      return { kind: 'out', reason: 'waits for the raise of the cluster version' };
    // The read would wait for a leader until the timeout.
    if (!hasLeader) return { kind: 'out', reason: 'knows no leader' };
    try {
      await using client = await this.#cli.open({ ...this.#options, endpoints: endpoint });
      const { timeoutMs = electionMaxMs } = this.#call;
      const limitMs = status.leader === 0n ? Math.min(timeoutMs, electionMaxMs) : timeoutMs;
      return { kind: 'serves', members: await client.members({ ...this.#call, timeoutMs: limitMs }) };
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      if (!outOfService.has(error.code)) return null;
      const state = status.leader === 0n ? 'knows no leader' : `has applied ${status.appliedIndex} entries`;
      return { kind: 'out', reason: `${state}, and serves no linearizable read: ${error.message}` };
    }
  }

  async #byReports(ids: readonly bigint[]): Promise<ReadonlyMap<bigint, Service>> {
    let committed: number | null = null;
    for (let count = 1; ; count += 1) {
      const report = await this.#report(this.#options);
      if (typeof report === 'string') {
        return new Map(ids.map((id) => [id, { kind: 'unknown', reason: `cannot be asked: ${report}` }]));
      }
      const target: number =
        committed ?? Math.max(...report.members.map(({ state }) => state?.commitIndex ?? 0));
      committed = target;
      const judged = new Map(ids.map((id) => [id, judgeReport(report, id, target)]));
      const mayCatchUp = report.members.some(({ id, state }) => state && judged.get(id)?.kind === 'out');
      if (!mayCatchUp || count === catchingUp.reportsMax) return judged;
      await pause(catchingUp.pauseMs);
    }
  }

  /** The report, or why there is none. */
  async #report(options: ConnectionOptions): Promise<ClusterReport | string> {
    try {
      await using client = await this.#cli.open(options);
      return await readClusterReport(client, this.#call);
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      return error.message;
    }
  }
}

/** Whether the member's address leads to this member, and is not also that of another. */
export function answersItself({ member, endpoint, status }: Surveyed, members: readonly Surveyed[]): boolean {
  return status?.memberId === member.id && members.filter((each) => each.endpoint === endpoint).length === 1;
}

export function namesHungDisk(error: string): boolean {
  return error.startsWith('the disk hangs');
}

export function namesLowVersion(error: string): boolean {
  return error.startsWith('this member serves only at cluster version');
}

/** Judges a voter by a report. `committed` is from this report or an earlier one, so that load does not move the goal. */
export function judgeReport({ members }: ClusterReport, id: bigint, committed: number): Service {
  const out = (reason: string): Service => ({ kind: 'out', reason });
  const { state, problem, alarms = [] } = members.find((each) => each.id === id) ?? {};
  if (state === undefined) return out(`does not answer the other members: ${problem ?? 'it is no member'}`);
  if ((state.diskHungMs ?? 0) > 0) return out('has a disk that hangs');
  if (alarms.includes(AlarmType.CORRUPT)) return out('has the alarm CORRUPT');
  if (alarms.includes(AlarmType.STALE)) return out('has the alarm STALE');
  if (state.leader === 0n) return out('knows no leader');
  if (members.some((each) => (each.state?.term ?? 0) > state.term && each.state?.leader !== 0n)) {
    return out('follows an earlier leader');
  }
  if (state.appliedIndex >= committed) return { kind: 'serves' };
  return out(`has applied ${state.appliedIndex} of ${committed} committed entries`);
}
