import { type Finding, upgradeStage } from '@quorate/admin/findings';
import { useRef } from 'preact/hooks';
import type { Api } from '../../api/api.ts';
import { type ClusterReport, readClusterReport } from '../../api/cluster-report.ts';
import { type Polled, usePolled } from '../../api/use-polled.ts';
import { readVersions, type Versions } from '../../api/versions.ts';
import { formatSpan } from '../../components/units.ts';
import { readQuotas } from '../data/transfer/quotas.ts';
import { type Failover, leadershipAfter, unknownLeadership } from './failover.ts';
import { findingsOf } from './findings.ts';
import { MetricsHistory } from './metrics-history.ts';
import { leaderOf, lonelyReporterOf } from './quorum.ts';

/** The latest report, and the metrics of the last ten minutes. */
export type ClusterView = {
  readonly report: ClusterReport;
  readonly versions: Versions;
  readonly findings: readonly Finding[];
  readonly metrics: MetricsHistory;
  readonly failover: Failover | null;
  /** When the report came. */
  readonly receivedMs: number;
};

const intervalMs = 1_000;
const quotaIntervalMs = 5_000;
const electionIntervalMs = 250;
/** An election that takes longer lacks a majority. */
const electionMaxMs = 15_000;

/** Asks for a report each second, and more often during a failover, with the samples that are new. */
export function useCluster(api: Api): Polled<ClusterView> {
  const latest = useRef(MetricsHistory.empty);
  const leadership = useRef(unknownLeadership);
  const pauseMs = (): number => {
    const { failover } = leadership.current;
    const isElecting = failover?.successor === null && Date.now() - failover.lost.timeMs < electionMaxMs;
    return isElecting ? electionIntervalMs : intervalMs;
  };
  // This read needs a leader, so reports must not wait for it.
  const quotas = usePolled((signal) => readQuotas(api, signal), quotaIntervalMs, [api]);
  const { value, error } = usePolled(async (signal) => {
    const asked = latest.current.samplesWanted(Date.now());
    const [report, versions] = await Promise.all([
      readBestReport(api, asked, signal),
      readVersions(api, signal),
    ]);
    const receivedMs = Date.now();
    const metrics = latest.current.with(report, asked, receivedMs);
    latest.current = metrics;
    leadership.current = leadershipAfter(leadership.current, report, receivedMs);
    return { report, versions, metrics, failover: leadership.current.failover, receivedMs };
  }, pauseMs);
  if (value === null) return { value, error };
  const { clusterVersion, members, delayMs } = value.versions;
  const findings = findingsOf(value.report, value.receivedMs, {
    quotas: (leaderOf(value.report) && quotas.error?.message) ?? quotas.value ?? [],
    upgrade: upgradeStage(clusterVersion, members, formatSpan(delayMs)),
  });
  return { value: { ...value, findings }, error };
}

/** A balancer may have chosen a member that is cut off, to which all others look dead. */
async function readBestReport(api: Api, samples: number, signal: AbortSignal): Promise<ClusterReport> {
  const read = async (): Promise<ClusterReport> => readClusterReport(api, { samples }, signal);
  const first = await read();
  if (!api.isBalanced || lonelyReporterOf(first) === null) return first;
  const others = await Promise.all([read().catch(() => first), read().catch(() => first)]);
  return others.find((report) => lonelyReporterOf(report) === null) ?? first;
}
