import { Check, type Finding } from '@quorate/admin/findings';
import { printable } from '@quorate/text/printable';
import { counted } from '../format/units.ts';
import { hasCode, type ClusterReader } from './cluster-reader.ts';

/**
 * Finds out whether the source has writes after `revision`, which the new cluster lacks. Deletions of keys whose lease
 * has ended do not count: they go on when all programs have stopped, and the same leases expire in the new cluster.
 *
 * Nor do overwrites below the `overwritable` prefixes count, if the key keeps its lease. A key that is created, deleted or
 * moved to another lease may be a lock with a new owner.
 */
export async function checkLaterWrites(
  source: ClusterReader,
  revision: number,
  severity: Finding['severity'],
  overwritable: readonly string[] = [],
): Promise<Finding> {
  const check = new Check('later writes');
  const { revision: present } = await source.present();
  if (present === revision) return check.ok(`the source is still at revision ${revision}`);
  const lost = (detail: string): Finding =>
    check.found(
      severity,
      `the source was written to after revision ${revision}, and is now at ${present}${detail}`,
      'The new cluster lacks these writes. Stop the programs that write, and migrate again. If a program must keep running and only refreshes its keys, name them with --allow-overwrites.',
    );
  const prefixes = overwritable.map((prefix) => Buffer.from(prefix));
  let [endedLease, overwrites] = [0n, 0];
  try {
    for await (const { type, key, entry, previous } of source.changes(revision + 1, present, true)) {
      const isOverwrite = type === 'put' && previous?.lease === entry.lease;
      if (isOverwrite && prefixes.some((prefix) => prefix.equals(key.subarray(0, prefix.length)))) {
        overwrites += 1;
        continue;
      }
      const lease = type === 'put' ? 0n : (previous?.lease ?? 0n);
      const hasEnded =
        lease !== 0n &&
        (lease === endedLease ||
          (await source.read((client, call) => client.leaseStatus(lease, call))) === null);
      if (!hasEnded) return lost(`; first key: ${printable(key)}`);
      endedLease = lease;
    }
  } catch (error) {
    if (!hasCode(error, 'compacted')) throw error;
    return lost('');
  }
  const allowed = overwrites === 0 ? '' : `made ${counted(overwrites, 'allowed overwrite')}, and otherwise `;
  return check.ok(
    `after revision ${revision}, the source has ${allowed}only deleted keys whose lease has ended`,
  );
}
