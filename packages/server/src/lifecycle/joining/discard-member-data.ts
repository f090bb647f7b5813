import { DataDirectory, discardMember } from '@quorate/storage';
import { StoreOwner } from '@quorate/storage/owner';
import { NodeFileSystem } from '@quorate/storage/node';
import { HostAwareFileSystem } from '../../platform/host-aware-file-system.ts';
import { toServerError } from '../to-server-error.ts';

/**
 * Returns the id of the member that owns a data directory, or null if the directory has no owner. Rejects with a
 * `ServerError` on failure.
 */
export async function ownerOf(dataDir: string): Promise<bigint | null> {
  try {
    return (await DataDirectory.identityOf(new NodeFileSystem(), dataDir))?.memberId ?? null;
  } catch (error) {
    throw toServerError(error);
  }
}

/**
 * Deletes the data of a member that must never run again, so that a new member can use the directory. No process may be
 * using the directory. Rejects with a `ServerError`.
 */
export async function discardMemberData(dataDir: string): Promise<void> {
  try {
    await discardMember(new HostAwareFileSystem(StoreOwner.of(dataDir)), dataDir);
  } catch (error) {
    throw toServerError(error);
  }
}
