import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { Button } from '../../../components/button.tsx';
import { ConfirmDialog } from '../../../components/confirm-dialog.tsx';
import { ConflictError } from '../../../components/notice.tsx';
import { counted } from '../../../components/units.ts';
import { KeyList } from './key-list.tsx';
import { hasEnded, readKeysOf, revokeLease } from './lease-api.ts';

/** How the cluster differs from what a dialog shows. Without `accept`, nothing is left to do. */
export type Difference = { readonly text: string; readonly accept?: () => void };

type RevokeLeaseProps = {
  readonly api: Api;
  /** In hexadecimal. */
  readonly lease: string;
  /** What the button says, such as "Revoke". */
  readonly action: string;
  /** Asks, such as "Revoke the lease 7f?" */
  readonly title: string;
  /** What happens besides the deletion of keys. */
  readonly children?: ComponentChildren;
  /** Compares what `children` show with the cluster. */
  readonly compare?: (signal?: AbortSignal) => Promise<Difference | null>;
  readonly onRevoked: () => void;
  readonly onClose: () => void;
};

const intervalMs = 2_000;
const listedKeysMax = 10;

/**
 * Asks whether to end a lease, and says which keys will be deleted. A revocation cannot have a condition, so the dialog
 * compares what it shows with the cluster right before it.
 */
export function RevokeLease(props: RevokeLeaseProps) {
  const { api, lease, children, compare, onRevoked, ...dialog } = props;
  const [takesNewKeys, setTakesNewKeys] = useState(false);
  const [round, setRound] = useState(0);
  const seen = usePolled(async (signal) => (await readKeysOf(api, lease, signal)) ?? [], null, [
    takesNewKeys,
  ]);
  const differenceOf = async (signal?: AbortSignal): Promise<Difference | null> => {
    const other = (await compare?.(signal)) ?? null;
    if (other !== null) return other;
    if (await hasEnded(api, lease, signal)) return { text: 'The lease has ended in the meantime.' };
    if (seen.value === null || takesNewKeys) return null;
    const known = new Set(seen.value);
    const added = ((await readKeysOf(api, lease, signal)) ?? []).filter((key) => !known.has(key));
    if (added.length === 0) return null;
    const text = `The lease has got ${counted(added.length, 'more key')}, such as ${added[0]}.`;
    return { text, accept: () => setTakesNewKeys(true) };
  };
  const { value: difference } = usePolled(differenceOf, intervalMs, [seen.value, round]);
  const revoke = async (): Promise<void> => {
    const found = await differenceOf();
    if (found !== null) {
      setRound(round + 1);
      throw new ConflictError('Nothing was revoked, because the lease was no longer as shown.');
    }
    await revokeLease(api, lease);
    onRevoked();
  };
  const accept = (): void => {
    difference?.accept?.();
    setRound(round + 1);
  };
  return (
    <ConfirmDialog
      {...dialog}
      consequence={
        <>
          {children}
          {seen.value !== null && deletionOf(seen.value)}
          {takesNewKeys && <p>Keys that are attached to the lease from now on will be deleted, too.</p>}
          {seen.error !== null && (
            <p>All keys of the lease will be deleted. They cannot be listed: {seen.error.message}.</p>
          )}
          {difference !== null && (
            <p class="notice" role="alert">
              {difference.text}{' '}
              {difference.accept !== undefined && <Button onClick={accept}>Continue</Button>}
            </p>
          )}
        </>
      }
      isDangerous
      isReady={difference === null && (seen.value !== null || seen.error !== null)}
      command={`quorate lease revoke ${lease}`}
      isCommandUnguarded
      onConfirm={revoke}
    />
  );
}

function deletionOf(keys: readonly string[]): ComponentChildren {
  if (keys.length === 0) return <p>No key is attached to the lease.</p>;
  return (
    <>
      <p>{counted(keys.length, 'key')} will be deleted:</p>
      <KeyList keys={keys} max={listedKeysMax} />
    </>
  );
}
