import { useMemo, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { counted, formatBytes } from '../../../components/units.ts';
import { importCommand } from '../commands/commands.ts';
import { type ImportedFile, readImport, unknownLease } from './export-format.ts';
import { LeasedChoice } from './leased-choice.tsx';
import type { PrefixDialogProps } from './preview.tsx';
import { WriteKeys } from './write-keys.tsx';

/** The browser has all of it in memory. */
const fileMaxBytes = 100 * 1024 ** 2;

/** Writes the keys of an exported file. */
export function ImportDialog({ workspace, onClose, onDone }: PrefixDialogProps) {
  const [chosen, setChosen] = useState<(ImportedFile & { name: string }) | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const [includesLeased, setIncludesLeased] = useState(false);
  const unleased = useMemo(
    () => chosen?.wanted.filter(({ expiry }) => expiry !== unknownLease) ?? [],
    [chosen],
  );
  const leased = (chosen?.wanted.length ?? 0) - unleased.length;
  const choose = async (file: File | undefined): Promise<void> => {
    // What was planned for the earlier file must not outlive it.
    setChosen(null);
    if (file === undefined) return;
    try {
      if (file.size > fileMaxBytes) {
        throw new Error(`the file is larger than ${formatBytes(fileMaxBytes)}: split it, or use the command`);
      }
      setChosen({ name: file.name, ...readImport(new Uint8Array(await file.arrayBuffer()), file.name) });
      setError(null);
    } catch (failure) {
      setError(failure as Error);
    }
  };
  return (
    <Dialog title="Import keys" onClose={onClose}>
      <label>
        <span>
          File with exported lines, or with the output of <code>quorate get --json</code> or{' '}
          <code>etcdctl get -w json</code>
        </span>
        <input type="file" onChange={({ currentTarget }) => void choose(currentTarget.files?.[0])} />
      </label>
      <Notice title="Cannot import this file" error={error} />
      {chosen?.warnings.map((warning) => (
        <p key={warning} class="notice" role="status">
          {warning}
        </p>
      ))}
      {leased > 0 && (
        <>
          {!includesLeased && <p role="status">Left out: {counted(leased, 'key')} of granted leases.</p>}
          <LeasedChoice
            keys={`the ${counted(leased, 'key')}`}
            isChecked={includesLeased}
            onChange={setIncludesLeased}
          />
        </>
      )}
      {chosen === null ? (
        <div class="actions">
          <Button onClick={onClose}>Cancel</Button>
        </div>
      ) : (
        <WriteKeys
          key={includesLeased ? chosen.wanted : unleased}
          workspace={workspace}
          wanted={includesLeased ? chosen.wanted : unleased}
          action="Import"
          command={chosen.isExport ? importCommand(chosen.name) : null}
          onClose={onClose}
          onDone={(keys) => onDone(`Imported ${keys}.`)}
        />
      )}
    </Dialog>
  );
}
