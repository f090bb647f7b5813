import type { Call, Replica } from '@quorate/replica';
import type { DataDirectory } from '@quorate/storage';

type KnowingMember = Pick<Replica, 'linearize'> & {
  readonly store: Pick<Replica['store'], 'memberAttributes'>;
};

/**
 * Marks the data directory as published, shortly before the cluster learns that this member runs. If a directory is not
 * marked and the cluster knows the member anyway, the member has run with another directory, and this directory lacks
 * the member's votes and entries.
 *
 * Call it before the first publication. It waits until the other members have accepted this member and its state
 * machine is up to date. If an earlier directory was published, this directory stays unmarked, so that the peers report
 * it. The mark is durable when the promise resolves. Rejects with a ReplicaError or a StorageError.
 */
export async function markPublished(
  directory: Pick<DataDirectory, 'identity' | 'changeIdentity'>,
  member: KnowingMember,
  call: Call,
): Promise<void> {
  const { unpublished, memberId } = directory.identity;
  if (unpublished !== true) return;
  await member.linearize(call);
  if (member.store.memberAttributes().has(memberId)) return;
  await directory.changeIdentity((current) => {
    const { unpublished: _, ...published } = current;
    return published;
  });
}
