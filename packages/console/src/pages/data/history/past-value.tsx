import { useState } from 'preact/hooks';
import { usePolled } from '../../../api/use-polled.ts';
import { may } from '../../../api/rights.ts';
import { Button } from '../../../components/button.tsx';
import { Notice } from '../../../components/notice.tsx';
import { formatBytes } from '../../../components/units.ts';
import type { Key } from '../store/key.ts';
import type { Entry, PastVersion } from '../store/key-store.ts';
import { DifferenceView } from '../value/difference-view.tsx';
import { ValueView } from '../value/value-view.tsx';
import type { Workspace } from '../workspace/workspace.ts';

type PastValueProps = {
  readonly workspace: Workspace;
  readonly name: Key;
  readonly shown: PastVersion;
  /** All versions with which it can be compared, newest first. */
  readonly versions: readonly PastVersion[];
  readonly current: Entry | null;
  readonly onRestore: (past: Entry) => void;
};

/** An earlier value, what is different from another version, and a way back to it. */
export function PastValue({ workspace, name, shown, versions, current, onRestore }: PastValueProps) {
  const { store } = workspace;
  const previous = shown.version === 1 ? undefined : versions[versions.indexOf(shown) + 1];
  const [comparedRevision, setComparedRevision] = useState(previous?.modRevision ?? 0);
  const read = async (version: PastVersion | undefined): Promise<Entry | null> =>
    version === undefined ? null : store.read(name, version.readableRevision);
  const other = versions.find(({ modRevision }) => modRevision === comparedRevision);
  const load = () => Promise.all([read(shown), read(other)]);
  const { value: entries, error } = usePolled(load, null, [comparedRevision]);
  const past = entries?.[0] ?? null;
  const [value, compared] = [past?.value ?? null, entries?.[1]?.value ?? null];
  return (
    <section class="past-value" aria-label={`Revision ${shown.modRevision}`}>
      <Notice title="Cannot read this version" error={error} />
      <div class="toolbar">
        <h3>Revision {shown.modRevision}</h3>
        {value !== null && <span class="muted">{formatBytes(value.length)}</span>}
        {past !== null && shown.modRevision !== current?.modRevision && may.writeKey(name) && (
          <Button kind="primary" onClick={() => onRestore(past)}>
            Restore
          </Button>
        )}
      </div>
      {versions.length > 1 && (
        <label class="beside">
          Compare with
          <select
            value={comparedRevision}
            onChange={({ currentTarget }) => setComparedRevision(Number(currentTarget.value))}
          >
            <option value={0}>nothing</option>
            {versions
              .filter((version) => version !== shown)
              .map(({ modRevision }) => (
                <option key={modRevision} value={modRevision}>
                  revision {modRevision}
                  {modRevision === current?.modRevision && ' (now)'}
                </option>
              ))}
          </select>
        </label>
      )}
      {value !== null && compared === null && <ValueView value={value} />}
      {value !== null && compared !== null && (
        <DifferenceView
          label={`From revision ${comparedRevision} to ${shown.modRevision}`}
          before={compared}
          after={value}
        />
      )}
    </section>
  );
}
