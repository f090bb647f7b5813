import { useRef, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { formatBytes } from '../../../components/units.ts';
import { exportCommand } from '../commands/commands.ts';
import { shownKey } from '../store/key.ts';
import { type KeyRange, prefixRange } from '../store/key-range.ts';
import { download, fileNameOf } from '../value/download.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { expiryReaderOf, notesOn } from './expiry-reading.ts';
import { exportedLine } from './export-format.ts';
import { type PrefixDialogProps, Preview, useExtent } from './preview.tsx';

/** The browser keeps the file in memory until it is complete. */
const fileMaxBytes = 256 * 1024 ** 2;

/** Saves all keys with a prefix to a file, as they were at one revision. */
export function ExportDialog({ workspace, prefix, onClose }: PrefixDialogProps) {
  const range = prefixRange(prefix);
  const { extent, error: previewError } = useExtent(workspace.store, range);
  const [exported, setExported] = useState<number | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const [notes, setNotes] = useState<readonly string[]>([]);
  const running = useRef<AbortController | null>(null);
  const file = fileNameOf(prefix, '.jsonl');
  const start = async (revision: number): Promise<void> => {
    const controller = new AbortController();
    running.current = controller;
    setError(null);
    setNotes([]);
    setExported(0);
    try {
      const options = { range, revision, signal: controller.signal };
      const { lines, remarks } = await readFile(workspace, options, setExported);
      download(file, lines);
      setNotes(remarks);
      setExported(null);
      if (remarks.length === 0) onClose();
    } catch (failure) {
      if (!controller.signal.aborted) setError(failure as Error);
      setExported(null);
    }
  };
  const close = (): void => {
    running.current?.abort();
    onClose();
  };
  return (
    <Dialog title={prefix === '' ? 'Export all keys' : `Export ${shownKey(prefix)}`} onClose={close}>
      <Preview extent={extent} error={previewError} />
      <p>
        The file has one line of JSON for each key. What is not text is in base64. A key with a TTL has the
        time of its end. Revisions are not in the file.
      </p>
      <CommandBlock command={exportCommand(range, file)} />
      {notes.length > 0 && (
        <p class="notice" role="status">
          The file is complete. {notes.join(' ')}
        </p>
      )}
      <Notice title="The export failed" error={error} />
      {exported !== null && <progress aria-label="Exported" max={extent?.count} value={exported} />}
      <div class="actions">
        <Button onClick={close}>{notes.length > 0 ? 'Close' : 'Cancel'}</Button>
        <Button
          kind="primary"
          disabled={extent === null || extent.count === 0 || exported !== null}
          onClick={() => void start(extent?.revision ?? 0)}
        >
          Download {file}
        </Button>
      </div>
    </Dialog>
  );
}

type FileOptions = {
  readonly range: KeyRange;
  readonly revision: number;
  readonly signal: AbortSignal;
};

/** The text of the file in parts, and what its user must know. `onProgress` gets the number of keys that were read. */
async function readFile(
  { api, store }: Workspace,
  { range, revision, signal }: FileOptions,
  onProgress: (keys: number) => void,
): Promise<{ readonly lines: string[]; readonly remarks: readonly string[] }> {
  const reader = expiryReaderOf(api, signal);
  const lines: string[] = [];
  let bytes = 0;
  let keys = 0;
  for await (const part of store.stream(range, { revision, keysOnly: false }, signal)) {
    const text = (await reader.read(part)).map(({ entry, expiry }) => exportedLine(entry, expiry)).join('');
    bytes += text.length;
    if (bytes > fileMaxBytes) {
      throw new Error(`there is more than ${formatBytes(fileMaxBytes)}: use the command for that much`);
    }
    lines.push(text);
    keys += part.length;
    onProgress(keys);
  }
  return { lines, remarks: notesOn(reader) };
}
