import { useRef, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { formatBytes } from '../../../components/units.ts';
import { exportCommand } from '../commands/commands.ts';
import { shownKey } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import { download, fileNameOf } from '../value/download.ts';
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
  const running = useRef<AbortController | null>(null);
  const file = fileNameOf(prefix, '.jsonl');
  const start = async (revision: number): Promise<void> => {
    const controller = new AbortController();
    running.current = controller;
    const lines: string[] = [];
    let bytes = 0;
    let keys = 0;
    setError(null);
    try {
      const { signal } = controller;
      for await (const part of workspace.store.stream(range, { revision, keysOnly: false }, signal)) {
        const text = part.map(exportedLine).join('');
        bytes += text.length;
        if (bytes > fileMaxBytes) {
          throw new Error(`there is more than ${formatBytes(fileMaxBytes)}: use the command for that much`);
        }
        lines.push(text);
        keys += part.length;
        setExported(keys);
      }
      download(file, lines);
      onClose();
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
        The file has one line of JSON for each key. What is not text is in base64. Leases and revisions are
        not in it.
      </p>
      <CommandBlock command={exportCommand(range, file)} />
      <Notice title="The export failed" error={error} />
      {exported !== null && <progress aria-label="Exported" max={extent?.count} value={exported} />}
      <div class="actions">
        <Button onClick={close}>Cancel</Button>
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
