import type { ComponentChildren } from 'preact';
import { Button } from './button.tsx';
import { CommandBlock } from './command-block.tsx';
import { Dialog } from './dialog.tsx';
import { ConflictError, Notice } from './notice.tsx';
import { useAttempts } from './use-attempts.ts';

type ConfirmDialogProps = {
  /** Asks, such as "Remove the member m2?" */
  readonly title: string;
  /** What will happen, and what cannot be undone. */
  readonly consequence: ComponentChildren;
  /** The button that does it, such as "Remove m2". */
  readonly action: string;
  /** Whether something is lost. */
  readonly isDangerous?: boolean;
  /** False while it cannot be done, for example because the page still counts. Default: true. */
  readonly isReady?: boolean;
  /** The command that does the same. */
  readonly command?: string;
  readonly isCommandUnguarded?: boolean;
  /** Does it. If this rejects, the dialog shows the error and stays. */
  readonly onConfirm: () => Promise<unknown>;
  /** Called after it was done, and when the user cancels. */
  readonly onClose: () => void;
};

/** Asks before something happens that users may regret. */
export function ConfirmDialog(props: ConfirmDialogProps) {
  const { title, consequence, action, isDangerous = false, isReady = true, onConfirm, onClose } = props;
  const { command, isCommandUnguarded = false } = props;
  const { isBusy, error, attempt } = useAttempts();
  const confirm = async (): Promise<void> => {
    await onConfirm();
    onClose();
  };
  // A change that is on its way cannot be cancelled, and its answer must be seen.
  const cancel = (): void => void (isBusy || onClose());
  return (
    <Dialog title={title} onClose={cancel}>
      <div>{consequence}</div>
      {command !== undefined && <CommandBlock command={command} isUnguarded={isCommandUnguarded} />}
      <Notice
        title={error instanceof ConflictError ? 'This has changed meanwhile' : 'That failed'}
        error={error}
      />
      <div class="actions">
        <Button disabled={isBusy} onClick={cancel}>
          Cancel
        </Button>
        <Button
          kind={isDangerous ? 'danger' : 'primary'}
          disabled={isBusy || !isReady}
          onClick={() => void attempt(confirm)}
        >
          {action}
        </Button>
      </div>
    </Dialog>
  );
}
