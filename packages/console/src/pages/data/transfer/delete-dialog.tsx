import { useState } from 'preact/hooks';
import { ConfirmDialog } from '../../../components/confirm-dialog.tsx';
import { ConflictError } from '../../../components/notice.tsx';
import { counted } from '../../../components/units.ts';
import { rangeCommand } from '../commands/commands.ts';
import { shownKey } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import { commit } from '../store/transaction.ts';
import { ForceChoice } from '../workspace/force-choice.tsx';
import { firstMax, type PrefixDialogProps, Preview, someKeys, useExtent } from './preview.tsx';

/** A member compares at most about a million keys in a transaction. */
const comparedMaxKeys = 500_000;

/** Deletes all keys with a prefix in one step, after it has shown what they are. */
export function DeleteDialog({ workspace, prefix, onClose, onDone }: PrefixDialogProps) {
  const range = prefixRange(prefix);
  const [conflicts, setConflicts] = useState(0);
  const [isForced, setForced] = useState(false);
  const { extent, error } = useExtent(workspace.store, range, conflicts);
  const count = extent?.count ?? 0;
  const isCompared = !isForced && count <= comparedMaxKeys;
  const remove = async (): Promise<void> => {
    if (extent === null) return;
    const conditions = isCompared ? [{ kind: 'quiet', range, since: extent.revision } as const] : [];
    const revision = await commit(workspace.api, conditions, [{ kind: 'delete', range }]);
    if (revision === null) {
      const changed = await workspace.store.changedSince(range, extent.revision, firstMax + 1);
      setConflicts(conflicts + 1);
      const names = changed.length === 0 ? '' : ` (${someKeys(changed)})`;
      throw new ConflictError(
        `Somebody has changed or added a key meanwhile${names}. Nothing was deleted: look at the keys, and confirm again.`,
      );
    }
    onDone(prefix === '' ? 'Deleted all keys.' : `Deleted everything under ${shownKey(prefix)}.`);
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
          {conflicts > 0 && <ForceChoice isForced={isForced} onChange={setForced} />}
        </>
      }
      action={`Delete ${counted(count, 'key')}`}
      isDangerous
      isReady={count > 0 || (isForced && extent !== null)}
      command={rangeCommand('del', range)}
      isCommandUnguarded={isCompared}
      onConfirm={remove}
      onClose={onClose}
    />
  );
}
