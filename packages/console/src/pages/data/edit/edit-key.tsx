import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Notice } from '../../../components/notice.tsx';
import { submitted } from '../../../components/submitted.ts';
import { useAttempts } from '../../../components/use-attempts.ts';
import { putCommand } from '../commands/commands.ts';
import { DetailHeading } from '../workspace/key-heading.tsx';
import { type Key, shownKey } from '../store/key.ts';
import type { Entry } from '../store/key-store.ts';
import { DifferenceView } from '../value/difference-view.tsx';
import { type Draft, valueOf } from '../workspace/draft.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { DraftForm } from './draft-form.tsx';
import { leaseOf, save } from './save.ts';

type EditKeyProps = {
  readonly workspace: Workspace;
  readonly name: Key;
  readonly draft: Draft;
  readonly onChange: (draft: Draft) => void;
  /** Called when the key has the new value, or when the user prefers that of others. */
  readonly onEnd: () => void;
  readonly onCancel: () => void;
  /** More fields. */
  readonly children?: ComponentChildren;
};

const noValue = new Uint8Array();

/** Edits a value. Shows what will change before it is saved, and what others have changed meanwhile. */
export function EditKey(props: EditKeyProps) {
  const { workspace, name, draft, onChange, onEnd, onCancel, children } = props;
  const [isReviewing, setReviewing] = useState(false);
  const { isBusy: isSaving, error, attempt } = useAttempts();
  /** What others have made of the key since the edit began. */
  const [theirs, setTheirs] = useState<{ readonly entry: Entry | null } | null>(null);
  const review = (): void =>
    void attempt(async () => {
      valueOf(draft); // Throws if it cannot be saved.
      setReviewing(true);
    });
  const saveDraft = async (edited: Draft): Promise<void> =>
    attempt(async () => {
      if (await save(workspace, name, edited)) onEnd();
      else setTheirs({ entry: await workspace.store.read(name) });
    });
  const edit = (edited: Draft): void => {
    setReviewing(false);
    setTheirs(null);
    onChange(edited);
  };
  if (theirs !== null) {
    return (
      <Conflict
        draft={draft}
        theirs={theirs.entry}
        error={error}
        isSaving={isSaving}
        onEdit={edit}
        onSave={(edited) => void saveDraft(edited)}
        onEnd={onEnd}
      />
    );
  }
  if (isReviewing) {
    return (
      <Review name={name} draft={draft}>
        <Notice title="The value was not saved" error={error} />
        <div class="actions">
          <Button onClick={() => edit(draft)}>Back</Button>
          <Button kind="primary" disabled={isSaving} onClick={() => void saveDraft(draft)}>
            Save
          </Button>
        </div>
      </Review>
    );
  }
  return (
    <form onSubmit={submitted(review)}>
      {children}
      <DraftForm draft={draft} onChange={onChange} />
      <Notice title="This cannot be saved" error={error} />
      <div class="actions">
        <Button onClick={onCancel}>Cancel</Button>
        <Button kind="primary" type="submit">
          Review the change
        </Button>
      </div>
    </form>
  );
}

/** A lease that the key has no more cannot be kept. */
function endingFor({ ending }: Draft, entry: Entry | null): Draft['ending'] {
  return ending === 'lease' && (entry === null || entry.lease === null) ? 'never' : ending;
}

function Review({ name, draft, children }: Pick<EditKeyProps, 'name' | 'draft' | 'children'>) {
  const { base } = draft;
  const value = valueOf(draft);
  return (
    <>
      <DetailHeading>{base === null ? `Create ${shownKey(name)}?` : 'Save this change?'}</DetailHeading>
      <DifferenceView label="Your change" before={base?.value ?? noValue} after={value} />
      <p class="muted">It is only saved if nobody changes the key before.</p>
      <CommandBlock command={putCommand(name, value, base?.modRevision ?? 0, leaseOf(draft))} />
      {children}
    </>
  );
}

type ConflictProps = {
  readonly draft: Draft;
  readonly theirs: Entry | null;
  readonly error: Error | null;
  readonly isSaving: boolean;
  readonly onEdit: (draft: Draft) => void;
  readonly onSave: (draft: Draft) => void;
  readonly onEnd: () => void;
};

/** Shows what others have made of the key. The user decides what it is to be. */
function Conflict({ draft, theirs, error, isSaving, onEdit, onSave, onEnd }: ConflictProps) {
  const rebased = { ...draft, base: theirs, ending: endingFor(draft, theirs) };
  return (
    <>
      <div role="alert">
        <DetailHeading>Somebody has changed this key meanwhile</DetailHeading>
        {theirs === null ? (
          <p>It does not exist any more. Yours was not saved.</p>
        ) : (
          <>
            <p>Yours was not saved. Theirs is revision {theirs.modRevision}.</p>
            <DifferenceView label="Their change" before={draft.base?.value ?? noValue} after={theirs.value} />
          </>
        )}
        <DifferenceView
          label="What you would change now"
          before={theirs?.value ?? noValue}
          after={valueOf(draft)}
        />
      </div>
      <Notice title="The value was not saved" error={error} />
      <div class="actions">
        <Button onClick={() => onEdit(rebased)}>Go on editing</Button>
        <Button onClick={onEnd}>Take theirs</Button>
        <Button kind="danger" disabled={isSaving} onClick={() => onSave(rebased)}>
          Save mine instead
        </Button>
      </div>
    </>
  );
}
