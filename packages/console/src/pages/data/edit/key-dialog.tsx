import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { ConfirmDialog } from '../../../components/confirm-dialog.tsx';
import { ConflictError, Notice } from '../../../components/notice.tsx';
import { deleteCommand, putCommand } from '../commands/commands.ts';
import { shownKey } from '../store/key.ts';
import { KeyStore } from '../store/key-store.ts';
import { type KeyWrite, KeyWriter, type Refusal } from '../store/key-writer.ts';
import { ForceChoice } from '../workspace/force-choice.tsx';
import { KeyChange, TheirChange } from './key-change.tsx';
import { isHeld, restoreWarning } from './restore-warning.ts';

/** What the user has asked for, and what the page showed at that moment. */
export type KeyQuestion = Pick<KeyWrite, 'key' | 'seen' | 'value'> & {
  /** The lease of the version that is restored. */
  readonly pastLease: string | null;
};

type KeyDialogProps = {
  readonly api: Api;
  readonly question: KeyQuestion;
  readonly onChange: () => void;
  readonly onClose: () => void;
};

const intervalMs = 2_000;

/** Asks before a key is deleted, or gets an earlier value again. */
export function KeyDialog({ api, question, onChange, onClose }: KeyDialogProps) {
  const { key, value, pastLease } = question;
  const [writer] = useState(() => new KeyWriter(api));
  const [refusal, setRefusal] = useState<Refusal | null>(null);
  const [isForced, setForced] = useState(false);
  const seen = refusal === null ? question.seen : refusal.theirs;
  const action = value === null ? 'Delete' : 'Restore';
  const { value: checked, error } = usePolled(
    async () => ({ seen, warning: value === null ? null : await restoreWarning(api, seen, pastLease) }),
    intervalMs,
    [seen],
  );
  const { modRevision = 0, lease = null } = seen ?? {};
  const { command, isUnguarded } =
    value === null ? deleteCommand(key, modRevision) : putCommand(key, value, modRevision, { lease });
  const warning = checked?.warning ?? null;
  /** Even a forced restore stops at an owner that the user has not seen. */
  const hasNewOwner = async (): Promise<boolean> => {
    const present = await new KeyStore(api).read(key);
    return present?.lease !== seen?.lease && (await isHeld(api, present));
  };
  const confirm = async (): Promise<void> => {
    const refused = await writer.write({
      key,
      seen,
      value,
      end: value === null ? 'never' : 'lease',
      isForced: isForced && (value === null || !(await hasNewOwner())),
    });
    if (refused === null) return onChange();
    setRefusal(refused);
    throw new ConflictError(
      `Nothing was ${value === null ? 'deleted' : 'restored'}. Look at the change, and confirm again.`,
    );
  };
  return (
    <ConfirmDialog
      title={`${action} ${shownKey(key)}?`}
      consequence={
        <>
          {refusal !== null && <TheirChange api={api} seen={question.seen} refusal={refusal} />}
          {value === null ? (
            <p>You can restore it from its history until that is compacted.</p>
          ) : seen === null ? (
            <p>The key does not exist now. It gets this value again, and no lease.</p>
          ) : (
            <KeyChange api={api} label="What changes" before={seen} value={value} end="lease" />
          )}
          <Notice title="Cannot read the lease" error={error} />
          {warning !== null && (
            <p>
              <strong>{warning}</strong>
            </p>
          )}
          {refusal !== null && <ForceChoice isForced={isForced} onChange={setForced} />}
        </>
      }
      action={action}
      isDangerous={value === null || warning !== null}
      isReady={value === null || checked?.seen === seen}
      command={command}
      isCommandUnguarded={isUnguarded}
      onConfirm={confirm}
      onClose={onClose}
    />
  );
}
