import type { Api } from '../../../api/api.ts';
import type { Entry } from '../store/key-store.ts';
import { readLease } from '../store/leases.ts';

/** Whether a granted lease holds the key, so that a program may rely on it. */
export async function isHeld(api: Api, entry: Entry | null): Promise<boolean> {
  const lease = entry?.lease ?? null;
  return lease !== null && (await readLease(api, lease))?.isForKeys === false;
}

/** What the user must know before a version with `pastLease` replaces the present key. `quorate undo` leaves such keys. */
export async function restoreWarning(
  api: Api,
  present: Entry | null,
  pastLease: string | null,
): Promise<string | null> {
  if (await isHeld(api, present)) {
    return 'A granted lease holds this key now. It may be a lock, and restoring it can take it from its owner.';
  }
  if (pastLease === null) return null;
  const lease = await readLease(api, pastLease);
  if (lease?.isForKeys === true) return null;
  const fact = lease === null ? 'The lease of this version has ended' : 'This version had a granted lease';
  return `${fact}. It may be a lock or another ephemeral key, which only its owner may create.`;
}
