import { useState } from 'preact/hooks';
import { usePolled } from '../../../api/use-polled.ts';
import { may } from '../../../api/rights.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Notice } from '../../../components/notice.tsx';
import { formatBytes } from '../../../components/units.ts';
import { useUnsaved } from '../../../components/use-unsaved.ts';
import { getCommand } from '../commands/commands.ts';
import { EditKey } from '../edit/edit-key.tsx';
import { KeyDialog, type KeyQuestion } from '../edit/key-dialog.tsx';
import { KeyHistory } from '../history/key-history.tsx';
import type { Key } from '../store/key.ts';
import type { Entry } from '../store/key-store.ts';
import { download, fileNameOf } from '../value/download.ts';
import { ValueView } from '../value/value-view.tsx';
import { addressOfView } from '../workspace/data-address.ts';
import { type Draft, draftOf, isEdited } from '../workspace/draft.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { Facts } from './facts.tsx';
import { KeyHeading } from '../workspace/key-heading.tsx';
import { LeaseStatus } from '../workspace/lease-status.tsx';
import { OwnedName } from './owned-name.tsx';

type KeyViewProps = {
  readonly workspace: Workspace;
  readonly name: Key;
  readonly showsHistory: boolean;
};

const intervalMs = 3_000;

/** A key with its value or its history. It follows the changes of others. */
export function KeyView({ workspace, name, showsHistory }: KeyViewProps) {
  const { api, store } = workspace;
  /** Grows after each change that is made here, so that the key is read again. */
  const [changes, setChanges] = useState(0);
  const [question, setQuestion] = useState<KeyQuestion | null>(null);
  const [last] = useState<{ entry: Entry | null }>({ entry: null });
  const { value: state, error } = usePolled(
    async (signal) => {
      last.entry = await (last.entry === null
        ? store.read(name, 0, signal)
        : store.readAgain(last.entry, signal));
      return { entry: last.entry, changes };
    },
    intervalMs,
    [store, changes],
  );
  const changed = (): void => {
    setChanges(changes + 1);
    void workspace.tree.refresh();
  };
  const entry = state?.entry ?? null;
  const ask = (past: Entry | null): void =>
    setQuestion({ key: name, seen: entry, value: past?.value ?? null, pastLease: past?.lease ?? null });
  return (
    <>
      <KeyHeading name={name} />
      <Notice title="Cannot read this key" error={error} />
      {entry !== null && <EntryFacts workspace={workspace} entry={entry} />}
      <nav class="tabs" aria-label="Value or history">
        <a href={addressOfView({ kind: 'key', key: name })} aria-current={showsHistory ? undefined : 'true'}>
          Value
        </a>
        <a
          href={addressOfView({ kind: 'history', key: name })}
          aria-current={showsHistory ? 'true' : undefined}
        >
          History
        </a>
      </nav>
      {/* What was read before an own change would be the guard of the next one. */}
      {state?.changes === changes &&
        (showsHistory ? (
          <KeyHistory workspace={workspace} name={name} current={entry} onRestore={ask} />
        ) : (
          <Value
            workspace={workspace}
            name={name}
            entry={entry}
            onDelete={() => ask(null)}
            onChange={changed}
          />
        ))}
      {question !== null && (
        <KeyDialog api={api} question={question} onChange={changed} onClose={() => setQuestion(null)} />
      )}
    </>
  );
}

function EntryFacts({ workspace, entry }: { readonly workspace: Workspace; readonly entry: Entry }) {
  const { value, version, modRevision, createRevision, lease } = entry;
  return (
    <>
      <Facts
        facts={{
          Size: formatBytes(value.length),
          Version: version,
          'Changed at revision': modRevision,
          'Created at revision': createRevision,
          ...(lease !== null && { Lease: <LeaseStatus api={workspace.api} lease={lease} /> }),
        }}
      />
      <OwnedName workspace={workspace} entry={entry} />
    </>
  );
}

type ValueProps = {
  readonly workspace: Workspace;
  readonly name: Key;
  readonly entry: Entry | null;
  readonly onDelete: () => void;
  readonly onChange: () => void;
};

function Value({ workspace, name, entry, onDelete, onChange }: ValueProps) {
  const [draft, setDraft] = useState<Draft | null>(null);
  useUnsaved(draft !== null && isEdited(draft));
  const onEdit = (): void => setDraft(draftOf(entry));
  if (draft !== null) {
    return (
      <EditKey
        workspace={workspace}
        name={name}
        draft={draft}
        onChange={setDraft}
        onCancel={() => setDraft(null)}
        onEnd={() => {
          setDraft(null);
          onChange();
        }}
      />
    );
  }
  if (entry === null) {
    return (
      <>
        <p>
          There is no such key now. Its <a href={addressOfView({ kind: 'history', key: name })}>history</a>{' '}
          may have earlier values.
        </p>
        {may.writeKey(name) && <Button onClick={onEdit}>Create it</Button>}
      </>
    );
  }
  return (
    <>
      <ValueView
        value={entry.value}
        actions={
          <>
            {may.writeKey(name) && (
              <Button kind="destructive" onClick={onDelete}>
                Delete
              </Button>
            )}
            <Button onClick={() => download(fileNameOf(name), [entry.value as BlobPart])}>Download</Button>
            {may.writeKey(name) && (
              <Button kind="primary" onClick={onEdit}>
                Edit
              </Button>
            )}
          </>
        }
      />
      <CommandBlock command={getCommand(name)} />
    </>
  );
}
