import { usePolled } from '../../../api/use-polled.ts';
import { type Key, shownKey } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import type { Entry } from '../store/key-store.ts';
import { hexOfLease } from '../store/leases.ts';
import type { Workspace } from '../workspace/workspace.ts';

/**
 * Says so if a client has this key because it wants a lock or an election: the name of such a key ends with its lease.
 * The owner is the client whose key is the oldest.
 */
export function OwnedName({ workspace, entry }: { readonly workspace: Workspace; readonly entry: Entry }) {
  const name = ownedNameOf(entry);
  const load = async (signal: AbortSignal) =>
    name === null ? null : workspace.store.oldest(prefixRange(`${name}/`), signal);
  const { value: owner, error } = usePolled(load, null, [workspace, entry]);
  if (name === null || owner === null || error !== null) return null;
  return (
    <p>
      {owner === entry.key ? 'The client with this key owns' : 'The client with this key waits for'} the lock
      or election <strong>{shownKey(name)}</strong>.
    </p>
  );
}

function ownedNameOf({ key, lease }: Entry): Key | null {
  const end = lease === null ? null : `/${hexOfLease(lease)}`;
  return end !== null && key.endsWith(end) ? key.slice(0, -end.length) : null;
}
