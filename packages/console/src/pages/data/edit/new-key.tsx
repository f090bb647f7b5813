import { useEffect, useState } from 'preact/hooks';
import { EscapeNote } from '../../../components/escape-note.tsx';
import { useUnsaved } from '../../../components/use-unsaved.ts';
import { DetailHeading } from '../workspace/key-heading.tsx';
import { type Key, parseKey, shownKey } from '../store/key.ts';
import { type Draft, draftOf, isEdited, rebased } from '../workspace/draft.ts';
import { goTo, type View } from '../workspace/data-address.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { EditKey } from './edit-key.tsx';

/** Creates a key. If it exists by now, the page shows that as a change of others. */
export function NewKey({ workspace, prefix }: { readonly workspace: Workspace; readonly prefix: Key }) {
  const [text, setText] = useState(shownKey(prefix));
  const [draft, setDraft] = useState<Draft>(draftOf(null));
  const { key, fault } = parsed(text);
  /** Where the user goes after Save or Cancel, once nothing counts as unsaved. */
  const [next, setNext] = useState<View | null>(null);
  useUnsaved(next === null && (text !== shownKey(prefix) || isEdited(draft)));
  useEffect(() => {
    if (next !== null) goTo(next);
  }, [next]);
  const rename = (changed: string): void => {
    setText(changed);
    // After a conflict, the draft is a change of the key with the earlier name.
    setDraft(rebased(draft, null));
  };
  const note = <EscapeNote text={text} given={shownKey(prefix)} onChange={rename} />;
  return (
    <>
      <DetailHeading>New key</DetailHeading>
      <EditKey
        workspace={workspace}
        name={key}
        draft={draft}
        note={note}
        onChange={setDraft}
        onCancel={() => setNext({ kind: 'prefix', prefix, isOpened: false })}
        onEnd={() => {
          void workspace.tree.refresh();
          setNext({ kind: 'key', key });
        }}
      >
        <label>
          Key
          <input
            class="key-field"
            required
            spellcheck={false}
            autocomplete="off"
            value={text}
            ref={(input) => input?.setCustomValidity(fault)}
            onInput={({ currentTarget }) => rename(currentTarget.value)}
          />
          {fault !== '' && <span class="fault">{fault}</span>}
        </label>
        {note}
      </EditKey>
    </>
  );
}

/** `fault` is empty if there is none. */
function parsed(text: string): { readonly key: Key; readonly fault: string } {
  try {
    return { key: parseKey(text), fault: '' };
  } catch (error) {
    return { key: '', fault: (error as Error).message };
  }
}
