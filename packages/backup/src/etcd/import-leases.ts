import { LeaseTable, leaseTtlMaxSeconds } from '@quorate/kv';
import { BinaryReader } from '@quorate/protocol';
import type { EtcdBuckets } from './etcd-buckets.ts';
import { bucketNames } from './etcd-layout.ts';

/** The leases of etcd, without their keys. Rejects with a StorageError. */
export async function importLeases(buckets: EtcdBuckets): Promise<LeaseTable> {
  const leases = new LeaseTable();
  await buckets.forEach(bucketNames.lease, ({ key, value }) => {
    const { id, ttlSeconds, remainingSeconds } = decodeLease(value);
    if (key.length !== 8 || key.readBigInt64BE() !== id || id === 0n || ttlSeconds > leaseTtlMaxSeconds) {
      throw buckets.file.damaged(`the lease ${key.toString('hex', 0, 8)} is invalid`);
    }
    // etcd, too, raises a TTL that is too short.
    leases.grant(id, Math.max(ttlSeconds, 1));
    if (remainingSeconds > 0) leases.checkpoint(id, remainingSeconds * 1000);
  });
  return leases;
}

/** `leasepb.Lease`, which is not part of etcd's API. */
function decodeLease(bytes: Uint8Array): { id: bigint; ttlSeconds: number; remainingSeconds: number } {
  const lease = { id: 0n, ttlSeconds: 0, remainingSeconds: 0 };
  const reader = new BinaryReader(bytes);
  while (reader.pos < bytes.length) {
    const tag = reader.uint32();
    if (tag === 8) lease.id = reader.int64();
    else if (tag === 16) lease.ttlSeconds = reader.int64Number();
    else if (tag === 24) lease.remainingSeconds = reader.int64Number();
    else reader.skip(tag);
  }
  return lease;
}
