import { ConfirmDialog } from '../../../components/confirm-dialog.tsx';
import { counted } from '../../../components/units.ts';
import { rangeCommand } from '../commands/commands.ts';
import { shownKey } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import { commit } from '../store/transaction.ts';
import { type PrefixDialogProps, Preview, useExtent } from './preview.tsx';

/** A member compares at most about a million keys in a transaction. */
const comparedMaxKeys = 500_000;

/** Deletes all keys with a prefix in one step, after it has shown what they are. */
export function DeleteDialog({ workspace, prefix, onClose }: PrefixDialogProps) {
  const range = prefixRange(prefix);
  const { extent, error } = useExtent(workspace.store, range);
  const count = extent?.count ?? 0;
  const isCompared = count <= comparedMaxKeys;
  const remove = async (): Promise<void> => {
    if (extent === null) return;
    const conditions = isCompared ? [{ kind: 'quiet', range, since: extent.revision } as const] : [];
    const revision = await commit(workspace.api, conditions, [{ kind: 'delete', range }]);
    if (revision === null) {
      throw new Error('somebody has changed or added a key meanwhile: close this and look again');
    }
    void workspace.tree.refresh();
  };
  return (
    <ConfirmDialog
      title={prefix === '' ? 'Delete all keys?' : `Delete everything under ${shownKey(prefix)}?`}
      consequence={
        <>
          <Preview extent={extent} error={error} />
          <p>
            All of them are deleted in one step
            {isCompared
              ? ', but only if nobody changes or adds one before.'
              : ', and so are keys that others add before.'}{' '}
            You can restore them one by one until they are compacted.
          </p>
        </>
      }
      action={`Delete ${counted(count, 'key')}`}
      isDangerous
      isReady={count > 0}
      command={rangeCommand('del', range)}
      onConfirm={remove}
      onClose={onClose}
    />
  );
}
