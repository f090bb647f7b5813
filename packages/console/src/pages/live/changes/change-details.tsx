import { printable } from '@quorate/text/printable';
import type { Api } from '../../../api/api.ts';
import { bytesOf } from '../../../api/json-values.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { shellCommand } from '../../../components/shell-command.ts';
import { counted } from '../../../components/units.ts';
import { KeyStore } from '../../data/store/key-store.ts';
import type { Change } from './change.ts';

type ChangeDetailsProps = { readonly api: Api; readonly change: Change; readonly onClose: () => void };

/** The most of a value that a dialog can show. */
const shownMaxBytes = 20_000;

/** The value after a change, and the one before it. */
export function ChangeDetails({ api, change, onClose }: ChangeDetailsProps) {
  const { kind, key, keyBase64, revision, lease } = change;
  // A deleted key has only the value before.
  const read = ['quorate', 'get', '--rev', String(kind === 'put' ? revision : revision - 1)];
  return (
    <Dialog title={key} onClose={onClose}>
      <p class="muted">
        {kind === 'put' ? 'Put' : 'Deleted'} at revision {revision}
        {lease !== null && `, lease ${lease}`}
      </p>
      {kind === 'put' && <Value api={api} title="Value" keyBase64={keyBase64} revision={revision} />}
      {revision > 1 && <Value api={api} title="Before" keyBase64={keyBase64} revision={revision - 1} />}
      <CommandBlock command={shellCommand(read, [bytesOf(keyBase64)])} />
      <div class="actions">
        <Button onClick={onClose}>Close</Button>
      </div>
    </Dialog>
  );
}

type ValueProps = {
  readonly api: Api;
  readonly title: string;
  readonly keyBase64: string;
  readonly revision: number;
};

/** The value of a key at a revision. */
function Value({ api, title, keyBase64: key, revision }: ValueProps) {
  const read = async (signal: AbortSignal) => [await new KeyStore(api).read(atob(key), revision, signal)];
  const { value: entries, error } = usePolled(read, null, [key, revision]);
  const value = entries?.[0]?.value ?? null;
  return (
    <section>
      <h3>{title}</h3>
      <Notice title="Cannot read this value" error={error} />
      {entries?.[0] === null && <p class="muted">The key did not exist.</p>}
      {value !== null && (
        <>
          <pre tabIndex={0}>{shownText(value)}</pre>
          {value.length > shownMaxBytes && (
            <p class="muted">The beginning of {counted(value.length, 'byte')}.</p>
          )}
        </>
      )}
    </section>
  );
}

/** Text keeps its lines. */
function shownText(value: Uint8Array): string {
  const bytes = value.subarray(0, shownMaxBytes);
  const lines = printable(bytes);
  return lines.includes('\\x') ? lines : new TextDecoder().decode(bytes);
}
