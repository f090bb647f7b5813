import type { ComponentChildren } from 'preact';
import { Button } from './button.tsx';
import { CommandBlock } from './command-block.tsx';
import { Dialog } from './dialog.tsx';
import { Notice } from './notice.tsx';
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
  /** Does it. If this rejects, the dialog shows the error and stays. */
  readonly onConfirm: () => Promise<unknown>;
  /** Called after it was done, and when the user cancels. */
  readonly onClose: () => void;
};

/** Asks before something happens that users may regret. */
export function ConfirmDialog(props: ConfirmDialogProps) {
  const {
    title,
    consequence,
    action,
    isDangerous = false,
    isReady = true,
    command,
    onConfirm,
    onClose,
  } = props;
  const { isBusy, error, attempt } = useAttempts();
  const confirm = async (): Promise<void> => {
    await onConfirm();
    onClose();
  };
  return (
    <Dialog title={title} onClose={onClose}>
      <div>{consequence}</div>
      {command !== undefined && <CommandBlock command={command} />}
      <Notice title="That failed" error={error} />
      <div class="actions">
        <Button onClick={onClose}>Cancel</Button>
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
