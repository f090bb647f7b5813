import type { Store } from '@quorate/kv';
import {
  AlarmType,
  type BackupSize,
  type ClientsReport,
  type ClientsRequest,
  type ClusterReport,
  type MemberReport,
} from '@quorate/protocol';
import type { MemberId } from '@quorate/raft';
import { type Call, PeerCallError, type Replica, ReplicaError, type ReportSource } from '@quorate/replica';
import { busiestGroups, mergeFailures, mergeGroups } from '../clients/client-groups.ts';
import { isStale } from '../stale-messages.ts';

export type ClusterReportsOptions = {
  readonly member: Pick<Replica, 'status' | 'callPeer' | 'clock'> & {
    readonly store: Pick<Store, 'memberAttributes' | 'alarms'>;
  };
  /** What this member says about itself. */
  readonly own: ReportSource;
  /** Absent without a continuous backup. */
  readonly backupSize?: { read(): BackupSize } | undefined;
};

/** The time that a peer has to answer, in milliseconds. */
const answerMaxMs = 2_000;

type Answer = Pick<MemberReport, 'state' | 'problem'>;
type ClientsAnswer = { readonly problem: string; readonly report?: ClientsReport };

/** Reports on all members of the cluster. */
export class ClusterReports {
  readonly #options: ClusterReportsOptions;

  constructor(options: ClusterReportsOptions) {
    this.#options = options;
  }

  /** Asks all members concurrently. The report says which members did not answer, and why. */
  async make(samples: number, outer: Call, withBackupSize = false): Promise<ClusterReport> {
    const { member } = this.#options;
    const { clusterId, memberId, configuration } = member.status();
    const call = this.#limited(outer);
    const published = member.store.memberAttributes();
    const alarms = member.store.alarms().filter(({ alarm }) => alarm !== AlarmType.STALE);
    // The STALE alarm stops every member, whichever member it names.
    const shared = isStale(member.store) ? [AlarmType.STALE] : [];
    const members = await Promise.all(
      configuration.addresses.map(
        async ({ id, name, peerUrls }): Promise<MemberReport> => ({
          id,
          name: published.get(id)?.name ?? name,
          peerUrls: [...peerUrls],
          clientUrls: [...(published.get(id)?.clientUrls ?? [])],
          isLearner: configuration.learners.includes(id),
          alarms: [...shared, ...alarms.filter(({ memberID }) => memberID === id).map(({ alarm }) => alarm)],
          ...(await this.#ask(id, samples, call)),
        }),
      ),
    );
    members.sort((one, other) => (one.name < other.name ? -1 : 1));
    const backupSize = withBackupSize ? this.#options.backupSize?.read() : undefined;
    return { clusterId, reporter: memberId, members, backupSize };
  }

  /** Asks all members concurrently for their clients, or the one that the request names for its connections. */
  async clients(request: ClientsRequest, outer: Call): Promise<ClientsReport> {
    const { member } = this.#options;
    const call = this.#limited(outer);
    const published = member.store.memberAttributes();
    const { addresses } = member.status().configuration;
    const answers = await Promise.all(
      addresses
        .filter(({ id }) => request.memberId === 0n || request.memberId === id)
        .map(async ({ id, name }) => ({
          id,
          name: published.get(id)?.name ?? name,
          ...(await this.#askForClients(id, request, call)),
        })),
    );
    answers.sort((one, other) => (one.name < other.name ? -1 : 1));
    const reports = answers.flatMap(({ report }) => report ?? []);
    const merged = mergeGroups(reports.flatMap(({ groups }) => groups));
    const groups = busiestGroups(merged);
    return {
      members: answers.map(({ id, name, problem }) => ({ id, name, problem })),
      groups,
      isPartial: groups.length < merged.length || reports.some(({ isPartial }) => isPartial),
      failures: mergeFailures(reports.flatMap(({ failures }) => failures)),
      connections: reports[0]?.connections ?? [],
      next: reports[0]?.next ?? 0,
    };
  }

  #limited({ deadlineMs, signal }: Call): Call {
    const latestMs = this.#options.member.clock.monotonicMs() + answerMaxMs;
    return { deadlineMs: Math.min(deadlineMs, latestMs), ...(signal && { signal }) };
  }

  async #askForClients(id: MemberId, request: ClientsRequest, call: Call): Promise<ClientsAnswer> {
    const { member, own } = this.#options;
    try {
      if (id === member.status().memberId) return { problem: '', report: await own.clients(request) };
      const { report } = await member.callPeer(id, { type: 'clients', request }, call);
      return { problem: '', report };
    } catch (error) {
      if (!(error instanceof PeerCallError) && !(error instanceof ReplicaError)) throw error;
      return { problem: error.message };
    }
  }

  async #ask(id: MemberId, samples: number, call: Call): Promise<Answer> {
    const { member, own } = this.#options;
    try {
      if (id === member.status().memberId) return { problem: '', state: await own.state(samples) };
      const { state } = await member.callPeer(id, { type: 'report', samples }, call);
      return { problem: '', state };
    } catch (error) {
      if (!(error instanceof PeerCallError) && !(error instanceof ReplicaError)) throw error;
      return { state: undefined, problem: error.message };
    }
  }
}
