import type { ComponentChildren } from 'preact';
import type { Api } from '../../api/api.ts';
import { ApiError } from '../../api/api-error.ts';
import { ConfirmDialog } from '../../components/confirm-dialog.tsx';
import { formatCount } from '../../components/units.ts';
import { compact } from './usage-api.ts';

type CompactDialogProps = {
  readonly api: Api;
  /** The latest revision that the user saw. Later history stays. */
  readonly revision: number;
  readonly children?: ComponentChildren;
  readonly onDone?: () => void;
  readonly onClose: () => void;
};

/** Says what a compaction costs, and asks. */
export function CompactDialog({ api, revision, children, onDone, onClose }: CompactDialogProps) {
  const confirm = async (): Promise<void> => {
    try {
      await api.call(compact, { revision: String(revision), physical: true });
    } catch (error) {
      // Another compaction has already removed that history.
      if (!(error instanceof ApiError && error.message.includes('has been compacted'))) throw error;
    }
    onDone?.();
  };
  return (
    <ConfirmDialog
      title="Compact the history?"
      consequence={
        <>
          <p>
            Deleted keys and earlier values up to revision {formatCount(revision)} are removed for good, under
            all prefixes. Present values stay. The store reuses the space, and its files may keep their size.
            It makes no room under the quota of a prefix.
          </p>
          <p>
            After that, only a backup can undo those changes. Programs that read or resume a watch from an
            earlier revision get an error.
          </p>
          {children}
        </>
      }
      action="Compact"
      isDangerous
      command={`quorate compact ${revision}`}
      onConfirm={confirm}
      onClose={onClose}
    />
  );
}
