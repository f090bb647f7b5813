import { printable } from '@quorate/text/printable';
import { Check, type Finding, type Severity } from '../doctor/examination.ts';
import { hasCode, type ClusterReader } from './cluster-reader.ts';

/**
 * Finds out whether the source has writes after `revision`, which the new cluster lacks. Deletions of keys whose lease
 * has ended do not count: they go on when all programs have stopped, and the same leases expire in the new cluster.
 */
export async function checkLaterWrites(
  source: ClusterReader,
  revision: number,
  severity: Severity,
): Promise<Finding> {
  const check = new Check('later writes');
  const { revision: present } = await source.present();
  if (present === revision) return check.ok(`the source is still at revision ${revision}`);
  const lost = (detail: string): Finding =>
    check.found(
      severity,
      `the source was written to after revision ${revision}, and is now at ${present}${detail}`,
      'The new cluster lacks these writes. Stop the programs that write, and migrate again.',
    );
  let endedLease = 0n;
  try {
    for await (const { type, key, previous } of source.changes(revision + 1, present, true)) {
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
  return check.ok(`after revision ${revision}, the source has only deleted keys whose lease has ended`);
}
