import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { submitted } from '../../components/submitted.ts';
import { useAttempts } from '../../components/use-attempts.ts';
import type { SectionProps } from './section-props.ts';
import type { Directory } from './users-api.ts';

type Field = (name: string) => string;

type ChangeButtonProps = {
  readonly section: SectionProps;
  /** Says what the change depends on. If that differs from what the user saw, the dialog says so and asks again. */
  readonly describe?: (directory: Directory, field: Field) => string;
  /** On the button that opens the question. */
  readonly label: string;
  readonly title: string;
  /** On the button that does it. */
  readonly action: string;
  readonly isDangerous?: boolean;
  /** The consequences, or the fields of the form. */
  readonly children: ComponentChildren;
  /** Does it, with the fields by their names. If this rejects, the dialog shows the error and stays. */
  readonly onSubmit: (field: Field, now: Directory) => Promise<void>;
};

/** A button that asks, in a form, before it changes something. */
export function ChangeButton({
  section,
  describe,
  label,
  title,
  action,
  isDangerous = false,
  children,
  onSubmit,
}: ChangeButtonProps) {
  // What the user has seen. Null while the dialog is closed.
  const [seen, setSeen] = useState<Directory | null>(null);
  const [news, setNews] = useState<Error | null>(null);
  const { isBusy, error, attempt, forgetError } = useAttempts();
  const show = (directory: Directory | null): void => {
    setSeen(directory);
    setNews(null);
    forgetError();
    section.setAsking(directory !== null);
  };
  // A change that is on its way cannot be cancelled, and its answer must be seen.
  const close = (): void => void (isBusy || show(null));
  const submit = async (form: HTMLFormElement, before: Directory): Promise<void> => {
    const fields = new FormData(form);
    const field: Field = (name) => fields.get(name) as string;
    setNews(null);
    // The API has no conditions for these changes, so this check is as close as one gets.
    const now = describe === undefined ? before : await section.read();
    if (describe !== undefined && describe(now, field) !== describe(before, field)) {
      setSeen(now);
      setNews(new Error(`${describe(now, field)} Press "${action}" again to go on.`));
      return;
    }
    await onSubmit(field, now);
    show(null);
  };
  return (
    <>
      <button
        type="button"
        class={`button ${isDangerous ? 'destructive' : ''}`}
        title={title}
        onClick={() => show(section.directory)}
      >
        {label}
      </button>
      {seen !== null && (
        <Dialog title={title} onClose={close}>
          <form onSubmit={submitted(async (form) => attempt(async () => submit(form, seen)))}>
            {children}
            <Notice title="This has changed meanwhile" error={news} />
            <Notice title="That failed" error={error} />
            <div class="actions">
              <Button disabled={isBusy} onClick={close}>
                Cancel
              </Button>
              <Button kind={isDangerous ? 'danger' : 'primary'} type="submit" disabled={isBusy}>
                {action}
              </Button>
            </div>
          </form>
        </Dialog>
      )}
    </>
  );
}
