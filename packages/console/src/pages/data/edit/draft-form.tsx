import { Button } from '../../../components/button.tsx';
import { Choice } from '../../../components/choice.tsx';
import { Notice } from '../../../components/notice.tsx';
import { formatBytes } from '../../../components/units.ts';
import { useAttempts } from '../../../components/use-attempts.ts';
import { formatJson, jsonFault } from '../value/value-format.ts';
import { type Draft, type Ending, formsOf, inForm } from '../workspace/draft.ts';

type DraftFormProps = { readonly draft: Draft; readonly onChange: (draft: Draft) => void };

const formNames = { text: 'Text', hex: 'Hex', file: 'From a file' };

/** Fields for the value of a key, and for how long it is to exist. */
export function DraftForm({ draft, onChange }: DraftFormProps) {
  const { error, attempt } = useAttempts();
  const changeForm = (form: Draft['form']): void => void attempt(() => onChange(inForm(draft, form)));
  return (
    <>
      <Choice
        label="Edit the value as"
        options={formsOf(draft).map((form) => ({ value: form, name: formNames[form] }))}
        value={draft.form}
        onChange={changeForm}
      />
      <Notice title="Cannot show the value like that" error={error} />
      {draft.form === 'text' && <TextField draft={draft} onChange={onChange} />}
      {draft.form === 'hex' && (
        <textarea
          class="value-field"
          aria-label="Value in hexadecimal"
          spellcheck={false}
          value={draft.hex}
          onInput={({ currentTarget }) => onChange({ ...draft, hex: currentTarget.value })}
        />
      )}
      {draft.form === 'file' && <FileField draft={draft} onChange={onChange} />}
      <EndingField draft={draft} onChange={onChange} />
    </>
  );
}

function TextField({ draft, onChange }: DraftFormProps) {
  const formatted = formatJson(draft.text);
  const fault = /^\s*[{[]/.test(draft.text) ? jsonFault(draft.text) : null;
  return (
    <>
      <textarea
        class="value-field"
        aria-label="Value"
        spellcheck={false}
        value={draft.text}
        onInput={({ currentTarget }) => onChange({ ...draft, text: currentTarget.value })}
      />
      <p class="below-field muted" role="status">
        {fault !== null && <span class="fault">This is not valid JSON: {fault}</span>}
        {formatted !== null && 'This is valid JSON. '}
        {formatted !== null && formatted !== draft.text && (
          <Button onClick={() => onChange({ ...draft, text: formatted })}>Indent it</Button>
        )}
      </p>
    </>
  );
}

function FileField({ draft, onChange }: DraftFormProps) {
  const choose = async (file: File | undefined): Promise<void> => {
    if (file === undefined) return;
    const content = new Uint8Array(await file.arrayBuffer());
    onChange({ ...draft, file: { name: file.name, content } });
  };
  return (
    <label>
      File with the new value
      <input type="file" onChange={({ currentTarget }) => void choose(currentTarget.files?.[0])} />
      {draft.file !== null && (
        <span class="muted">
          {draft.file.name}: {formatBytes(draft.file.content.length)}
        </span>
      )}
    </label>
  );
}

function EndingField({ draft, onChange }: DraftFormProps) {
  const { base, ending, ttlSeconds } = draft;
  const hasLease = base !== null && base.lease !== null;
  return (
    <div class="ending">
      <label>
        The key ends
        <select
          required
          value={ending}
          onChange={({ currentTarget }) => onChange({ ...draft, ending: currentTarget.value as Ending })}
        >
          {ending === '' && <option value="">(choose)</option>}
          <option value="never">only when somebody deletes it</option>
          {hasLease && <option value="lease">with the lease that it has</option>}
          <option value="time">after a time</option>
        </select>
      </label>
      {ending === 'time' && (
        <label>
          Seconds
          <input
            type="number"
            min={1}
            required
            value={ttlSeconds}
            onInput={({ currentTarget }) => onChange({ ...draft, ttlSeconds: currentTarget.valueAsNumber })}
          />
        </label>
      )}
    </div>
  );
}
