import { useRef, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { EscapeNote } from '../../../components/escape-note.tsx';
import { Notice } from '../../../components/notice.tsx';
import { submitted } from '../../../components/submitted.ts';
import { formatBytes } from '../../../components/units.ts';
import { useAttempts } from '../../../components/use-attempts.ts';
import { copyCommand } from '../commands/commands.ts';
import { type Key, parseKey, shownKey } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import { entryOf } from '../store/key-store.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { expiryReaderOf, notesOn } from './expiry-reading.ts';
import type { Wanted } from './export-format.ts';
import { type PrefixDialogProps, Preview, useExtent } from './preview.tsx';
import { WriteKeys } from './write-keys.tsx';

/** The browser has all of it in memory. */
const copyMaxBytes = 100 * 1024 ** 2;

/** Copies all keys with a prefix, as they were at one revision, to another prefix. */
export function CopyDialog({ workspace, prefix, onClose, onDone }: PrefixDialogProps) {
  const range = prefixRange(prefix);
  const preview = useExtent(workspace.store, range);
  const [target, setTarget] = useState(shownKey(prefix));
  const [copied, setCopied] = useState<Copies | null>(null);
  const { error, attempt } = useAttempts();
  const reading = useRef(new AbortController());
  const read = async (revision: number): Promise<void> => {
    const start = parseKey(target);
    if (start === prefix) throw new Error('the copies need another prefix');
    setCopied(await copiesOf(workspace, { prefix, to: start, revision }, reading.current.signal));
  };
  const close = (): void => {
    reading.current.abort();
    onClose();
  };
  const { extent } = preview;
  return (
    <Dialog title={`Copy ${prefix === '' ? 'all keys' : shownKey(prefix)}`} onClose={close}>
      {copied === null ? (
        <form
          onSubmit={submitted(() => extent && attempt(() => read(extent.revision), reading.current.signal))}
        >
          <Preview {...preview} />
          <label>
            Prefix of the copies
            <input
              class="key-field"
              required
              spellcheck={false}
              value={target}
              onInput={({ currentTarget }) => setTarget(currentTarget.value)}
            />
          </label>
          <EscapeNote text={target} given={shownKey(prefix)} onChange={setTarget} />
          <p class="muted">The copy of a key with a TTL expires with the original.</p>
          <Notice title="Cannot copy" error={error} />
          <div class="actions">
            <Button onClick={close}>Cancel</Button>
            <Button kind="primary" type="submit" disabled={extent === null || extent.count === 0}>
              Compare
            </Button>
          </div>
        </form>
      ) : (
        <>
          <p>
            To <strong>{shownKey(copied.to)}</strong>, as they were at revision {extent?.revision}:
          </p>
          {copied.notes.length > 0 && <p role="status">{copied.notes.join(' ')}</p>}
          <WriteKeys
            workspace={workspace}
            wanted={copied.wanted}
            action="Copy"
            command={copyCommand(prefix, copied.to)}
            onClose={close}
            onDone={(keys) => onDone(`Copied ${keys}.`)}
          />
        </>
      )}
    </Dialog>
  );
}

type CopyOptions = { readonly prefix: Key; readonly to: Key; readonly revision: number };
type Copies = { readonly to: Key; readonly wanted: readonly Wanted[]; readonly notes: readonly string[] };

/** Reads keys as they were at a revision, and gives them another prefix. */
async function copiesOf(
  { api, store }: Workspace,
  { prefix, to, revision }: CopyOptions,
  signal: AbortSignal,
): Promise<Copies> {
  const reader = expiryReaderOf(api, signal);
  const wanted: Wanted[] = [];
  let bytes = 0;
  for await (const part of store.stream(prefixRange(prefix), { revision, keysOnly: false }, signal)) {
    for (const { entry, expiry } of await reader.read(part)) {
      const { key, value } = entryOf(entry);
      wanted.push({ key: to + key.slice(prefix.length), value, ...(expiry !== null && { expiry }) });
      bytes += key.length + value.length;
    }
    if (bytes > copyMaxBytes) {
      throw new Error(`there is more than ${formatBytes(copyMaxBytes)}: use the command for that much`);
    }
  }
  return { to, wanted, notes: notesOn(reader) };
}
