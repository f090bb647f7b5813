import type { ConnectedClients } from '@quorate/api';
import type { Store } from '@quorate/kv';
import type { Space } from '@quorate/protocol/runtime';
import type { ClientsReport, ClientsRequest, MemberState } from '@quorate/protocol';
import type { Replica, ReportSource } from '@quorate/replica';
import type { Expiry } from '../../network/tls/credentials.ts';
import type { Checkup } from '../diagnosis/checkup.ts';
import type { BackupWatch } from './backup-watch.ts';
import type { MetricsHistory } from './metrics-history.ts';

export type OwnStateOptions = {
  readonly member: Pick<Replica, 'status' | 'clock' | 'spaceQuotaBytes' | 'health'> & {
    readonly store: Pick<Store, 'revision' | 'sizeBytes' | 'sizeInUseBytes'>;
  };
  readonly history: Pick<MetricsHistory, 'latest'>;
  readonly clients: Pick<ConnectedClients, 'report'>;
  /** The version of this release. */
  readonly version: string;
  /** The space on the disk of the data directory, or null if it is not known. */
  readonly space: () => Space | null;
  /** When the member's certificates expire. */
  readonly security: { readonly expiries: () => readonly Expiry[] };
  /** The URLs at which other hosts reach the member without TLS. */
  readonly plaintextUrls: readonly string[];
  /** The state of the continuous backup, if the member has one. */
  readonly backup?: Pick<BackupWatch, 'read'> | undefined;
  readonly checkup?: Pick<Checkup, 'settings' | 'concerns'>;
};

/** What this member says about itself, to its own clients and to its peers. */
export class OwnState implements ReportSource {
  readonly #options: OwnStateOptions;
  readonly #startedMs: number;

  constructor(options: OwnStateOptions) {
    this.#options = options;
    this.#startedMs = options.member.clock.monotonicMs();
  }

  async clients(request: ClientsRequest): Promise<ClientsReport> {
    return this.#options.clients.report(request);
  }

  async state(samples: number): Promise<MemberState> {
    const { member, history, version, space, security, checkup } = this.#options;
    const backup = await this.#options.backup?.read();
    const disk = space();
    const { leader, term, commitIndex, appliedIndex } = member.status();
    const expiries = security.expiries().map(({ untilMs }) => untilMs);
    const { revision, sizeBytes, sizeInUseBytes } = member.store;
    return {
      version,
      uptimeMs: Math.round(member.clock.monotonicMs() - this.#startedMs),
      leader: leader ?? 0n,
      term,
      commitIndex,
      appliedIndex,
      revision,
      sizeBytes,
      sizeInUseBytes,
      sizeMaxBytes: member.spaceQuotaBytes,
      diskFreeBytes: disk?.freeBytes ?? 0,
      diskTotalBytes: disk?.sizeBytes ?? 0,
      memoryBytes: process.memoryUsage.rss(),
      pid: process.pid,
      samples: [...history.latest(samples)],
      certificatesUntilMs: expiries.length === 0 ? 0 : Math.min(...expiries),
      plaintextUrls: [...this.#options.plaintextUrls],
      diskHungMs: member.health.diskHungMs,
      leaderPriority: member.health.leaderPriority,
      ...backup,
      settings: checkup?.settings(),
      concerns: { found: [...(checkup?.concerns() ?? []), ...(backup?.concerns ?? [])] },
    };
  }
}
