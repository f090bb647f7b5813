import type { BackupStatus, Replica } from '@quorate/replica';
import type { SampledMetric } from './metric.ts';

type Metric = SampledMetric<{ readonly replica: Pick<Replica, 'backupStatus'> }>;

/** The metrics of the continuous backup. They have no samples on a member without a continuous backup. */
export const backupMetrics: readonly Metric[] = [
  metric(
    'gauge',
    'quorate_backup_writer',
    'Whether the member writes the continuous backup: 1 or 0. Only members with --backup-url have these metrics.',
    ({ state }) => (state === 'standby' ? 0 : 1),
  ),
  metric(
    'gauge',
    'quorate_backup_age_seconds',
    'For how long the oldest change that the backup lacks has waited. 0 if it lacks none. A member that does not write it reports only a long wait.',
    ({ ageMs }) => ageMs / 1000,
  ),
  metric(
    'gauge',
    'quorate_backup_revision',
    'The newest revision that the writer knows to be restorable.',
    ({ revision }) => revision,
  ),
  metric(
    'counter',
    'quorate_backup_failures_total',
    'Attempts to write or clean up the backup that failed.',
    ({ failures }) => failures,
  ),
  metric(
    'counter',
    'quorate_backup_gaps_total',
    'How often the backup began again with a snapshot, which leaves a period that cannot be restored.',
    ({ chainsGivenUp }) => chainsGivenUp,
  ),
  metric(
    'counter',
    'quorate_backup_segments_total',
    'Segments of changes that the member has uploaded.',
    ({ segmentsUploaded }) => segmentsUploaded,
  ),
  metric(
    'counter',
    'quorate_backup_snapshots_total',
    'Snapshots that the member has uploaded.',
    ({ snapshotsUploaded }) => snapshotsUploaded,
  ),
  metric(
    'counter',
    'quorate_backup_uploaded_bytes_total',
    'The bytes that the member has uploaded.',
    ({ uploadedBytes }) => uploadedBytes,
  ),
];

function metric(
  kind: Metric['kind'],
  name: string,
  help: string,
  valueOf: (status: BackupStatus) => number | null,
): Metric {
  const read: Metric['read'] = ({ replica }) => {
    const status = replica.backupStatus();
    const value = status === null ? null : valueOf(status);
    return value === null ? [] : [{ value }];
  };
  return { name, kind, labels: [], help, read };
}
