import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { ConfirmDialog } from '../../../components/confirm-dialog.tsx';
import { ConflictError } from '../../../components/notice.tsx';
import { keyCommand, putCommand } from '../commands/commands.ts';
import { shownKey } from '../store/key.ts';
import { type KeyWrite, KeyWriter, type Refusal } from '../store/key-writer.ts';
import { ForceChoice } from '../workspace/force-choice.tsx';
import { KeyChange, TheirChange } from './key-change.tsx';

/** What the user has asked for, and what the page showed at that moment. */
export type KeyQuestion = Pick<KeyWrite, 'key' | 'seen' | 'value'>;

type KeyDialogProps = {
  readonly api: Api;
  readonly question: KeyQuestion;
  readonly onChange: () => void;
  readonly onClose: () => void;
};

/** Asks before a key is deleted, or gets an earlier value again. */
export function KeyDialog({ api, question, onChange, onClose }: KeyDialogProps) {
  const { key, value } = question;
  const [writer] = useState(() => new KeyWriter(api));
  const [refusal, setRefusal] = useState<Refusal | null>(null);
  const [isForced, setForced] = useState(false);
  const seen = refusal === null ? question.seen : refusal.theirs;
  const action = value === null ? 'Delete' : 'Restore';
  const confirm = async (): Promise<void> => {
    const refused = await writer.write({
      key,
      seen,
      value,
      end: value === null ? 'never' : 'lease',
      isForced,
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
          {refusal !== null && <ForceChoice isForced={isForced} onChange={setForced} />}
        </>
      }
      action={action}
      isDangerous={value === null}
      command={
        value === null
          ? keyCommand('del', key)
          : putCommand(key, value, seen?.modRevision ?? 0, { lease: seen?.lease ?? null })
      }
      onConfirm={confirm}
      onClose={onClose}
    />
  );
}
