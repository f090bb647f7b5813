import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Notice } from '../../../components/notice.tsx';
import { submitted } from '../../../components/submitted.ts';
import { useAttempts } from '../../../components/use-attempts.ts';
import { putCommand, type PutLease } from '../commands/commands.ts';
import { DetailHeading } from '../workspace/key-heading.tsx';
import { type Key, shownKey } from '../store/key.ts';
import { KeyWriter, type Refusal } from '../store/key-writer.ts';
import { type Draft, endOf, rebased, valueOf } from '../workspace/draft.ts';
import { ForceChoice } from '../workspace/force-choice.tsx';
import type { Workspace } from '../workspace/workspace.ts';
import { DraftForm } from './draft-form.tsx';
import { KeyChange, TheirChange } from './key-change.tsx';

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
  /** Shown in the review, below the name of the key. */
  readonly note?: ComponentChildren;
};

/** Edits a value. Shows what will change before it is saved, and what others have changed meanwhile. */
export function EditKey(props: EditKeyProps) {
  const { workspace, name, draft, onChange, onEnd } = props;
  const [writer] = useState(() => new KeyWriter(workspace.api));
  const [isReviewing, setReviewing] = useState(false);
  const { isBusy: isSaving, error, attempt, forgetError } = useAttempts();
  const [refusal, setRefusal] = useState<Refusal | null>(null);
  const [isForced, setForced] = useState(false);
  const review = (): void =>
    void attempt(async () => {
      valueOf(draft); // Throws if it cannot be saved.
      setReviewing(true);
    });
  const saveDraft = async (edited: Draft): Promise<void> =>
    attempt(async () => {
      const write = { key: name, seen: edited.base, value: valueOf(edited), end: endOf(edited), isForced };
      const refused = await writer.write(write);
      if (refused === null) onEnd();
      else setRefusal(refused);
    });
  const edit = (edited: Draft): void => {
    setReviewing(false);
    setRefusal(null);
    setForced(false);
    forgetError();
    onChange(edited);
  };
  if (refusal !== null) {
    const mine = rebased(draft, refusal.theirs);
    if (mine.ending === '') return <Ended onChoose={() => edit(mine)} onEnd={onEnd} />;
    return (
      <>
        <Conflict api={workspace.api} draft={draft} refusal={refusal} />
        <ForceChoice isForced={isForced} onChange={setForced} />
        <Notice title="The value was not saved" error={error} />
        <div class="actions">
          <Button disabled={isSaving} onClick={() => edit(mine)}>
            Go on editing
          </Button>
          <Button disabled={isSaving} onClick={onEnd}>
            Take theirs
          </Button>
          <Button kind="danger" disabled={isSaving} onClick={() => void saveDraft(mine)}>
            Save mine instead
          </Button>
        </div>
      </>
    );
  }
  if (isReviewing) {
    return (
      <>
        <Review {...props} />
        <Notice title="The value was not saved" error={error} />
        <div class="actions">
          <Button disabled={isSaving} onClick={() => edit(draft)}>
            Back
          </Button>
          <Button kind="primary" disabled={isSaving} onClick={() => void saveDraft(draft)}>
            Save
          </Button>
        </div>
      </>
    );
  }
  return <Form {...props} error={error} onReview={review} />;
}

type FormProps = EditKeyProps & { readonly error: Error | null; readonly onReview: () => void };

function Form({ draft, error, children, onChange, onCancel, onReview }: FormProps) {
  return (
    <form onSubmit={submitted(onReview)}>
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

function Review({ workspace: { api }, name, draft, note }: EditKeyProps) {
  const { base } = draft;
  const value = valueOf(draft);
  return (
    <>
      <DetailHeading>{base === null ? `Create ${shownKey(name)}?` : 'Save this change?'}</DetailHeading>
      {note}
      <KeyChange api={api} label="Your change" before={base} value={value} end={endOf(draft)} />
      <p class="muted">It is only saved if nobody changes the key before.</p>
      <CommandBlock {...putCommand(name, value, base?.modRevision ?? 0, leaseOf(draft))} />
    </>
  );
}

function Ended({ onChoose, onEnd }: { readonly onChoose: () => void; readonly onEnd: () => void }) {
  return (
    <>
      <div role="alert">
        <DetailHeading>This key has ended</DetailHeading>
      </div>
      <p>
        It has expired, or somebody has deleted it. To create it again with your value, choose a TTL or none.
      </p>
      <div class="actions">
        <Button onClick={onChoose}>Go on editing</Button>
        <Button onClick={onEnd}>Discard my edit</Button>
      </div>
    </>
  );
}

type ConflictProps = { readonly api: Api; readonly draft: Draft; readonly refusal: Refusal };

/** Shows what others have made of the key, and what the draft would make of that. */
function Conflict({ api, draft, refusal }: ConflictProps) {
  const mine = rebased(draft, refusal.theirs);
  return (
    <>
      <div role="alert">
        <DetailHeading>Somebody has changed this key meanwhile</DetailHeading>
      </div>
      <TheirChange api={api} seen={draft.base} refusal={refusal} />
      <KeyChange
        api={api}
        label="What you would change now"
        before={mine.base}
        value={valueOf(mine)}
        end={endOf(mine)}
      />
    </>
  );
}

/** The lease of a draft, for the command that does the same. */
function leaseOf({ base, ending, ttlSeconds }: Draft): PutLease {
  if (ending === 'time') return { ttlSeconds };
  return { lease: ending === 'lease' ? (base?.lease ?? null) : null };
}
