import { useRef } from 'preact/hooks';
import type { Api } from '../../api/api.ts';
import { type ClusterReport, readClusterReport } from '../../api/cluster-report.ts';
import { type Polled, usePolled } from '../../api/use-polled.ts';
import { readVersions, type Versions } from '../../api/versions.ts';
import { MetricsHistory, sampleMs } from './metrics-history.ts';

/** The latest report, and the metrics of the last ten minutes. */
export type ClusterView = {
  readonly report: ClusterReport;
  readonly versions: Versions;
  readonly metrics: MetricsHistory;
  /** When the report came. */
  readonly receivedMs: number;
};

/** Asks for a report every two seconds, with the samples that are new. */
export function useCluster(api: Api): Polled<ClusterView> {
  const latest = useRef(MetricsHistory.empty);
  return usePolled(async (signal) => {
    const asked = latest.current.samplesWanted(Date.now());
    const [report, versions] = await Promise.all([
      readClusterReport(api, asked, signal),
      readVersions(api, signal),
    ]);
    const receivedMs = Date.now();
    const metrics = latest.current.with(report, asked, receivedMs);
    latest.current = metrics;
    return { report, versions, metrics, receivedMs };
  }, sampleMs);
}
