import { defaultCompactionPolicy } from '@quorate/replica/snapshot-options';
import type { ServerConfiguration } from './server-configuration.ts';

const mib = 1024 * 1024;

type Settings = Pick<ServerConfiguration, 'quotaBackendBytes' | 'snapshotLogBytes' | 'snapshotCatchupBytes'>;

type LogSizes = {
  /** See `CompactionPolicy`. */
  readonly bytes: number;
  readonly tailBytes: number;
  readonly followsState: boolean;
  readonly segmentMaxBytes: number;
  /** The usual size of the storage engine's own log. */
  readonly engineLogBytes: number;
};

/** The sizes of the logs. Defaults shrink with a quota below 1 GiB, because a small quota suggests a small disk. */
export function logSizes({ quotaBackendBytes, snapshotLogBytes, snapshotCatchupBytes }: Settings): LogSizes {
  const partOfQuota = (divisor: number, maxBytes: number): number =>
    Math.min(maxBytes, Math.ceil(quotaBackendBytes / divisor / mib) * mib);
  const { bytes, tailBytes } = defaultCompactionPolicy;
  return {
    bytes: snapshotLogBytes === bytes ? partOfQuota(4, bytes) : snapshotLogBytes,
    tailBytes: snapshotCatchupBytes === tailBytes ? partOfQuota(4, tailBytes) : snapshotCatchupBytes,
    followsState: snapshotLogBytes === bytes && snapshotCatchupBytes === tailBytes,
    segmentMaxBytes: partOfQuota(16, 64 * mib),
    engineLogBytes: partOfQuota(16, 16 * mib),
  };
}
