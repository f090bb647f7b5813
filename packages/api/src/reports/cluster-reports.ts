import type { Store } from '@quorate/kv';
import { AlarmType, type BackupSize, type ClusterReport, type MemberReport } from '@quorate/protocol';
import type { MemberId } from '@quorate/raft';
import { type Call, PeerCallError, type Replica, ReplicaError, type ReportSource } from '@quorate/replica';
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

/** Reports on all members of the cluster. */
export class ClusterReports {
  readonly #options: ClusterReportsOptions;

  constructor(options: ClusterReportsOptions) {
    this.#options = options;
  }

  /** Asks all members concurrently. The report says which members did not answer, and why. */
  async make(samples: number, { deadlineMs, signal }: Call, withBackupSize = false): Promise<ClusterReport> {
    const { member } = this.#options;
    const { clusterId, memberId, configuration } = member.status();
    const latestMs = member.clock.monotonicMs() + answerMaxMs;
    const call: Call = { deadlineMs: Math.min(deadlineMs, latestMs), ...(signal && { signal }) };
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
