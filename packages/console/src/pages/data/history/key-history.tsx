import { useEffect, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { Notice } from '../../../components/notice.tsx';
import type { Key } from '../store/key.ts';
import type { Entry, PastVersion, Versions } from '../store/key-store.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { PastValue } from './past-value.tsx';

type KeyHistoryProps = {
  readonly workspace: Workspace;
  readonly name: Key;
  readonly current: Entry | null;
  readonly onRestore: (past: Entry) => void;
};

const pageSize = 50;

/** The versions of a key that can still be read, and the chosen one. */
export function KeyHistory({ workspace, name, current, onRestore }: KeyHistoryProps) {
  const { history, error, isBehind, hold, follow, loadOlder } = useHistory(workspace, name, current);
  const [chosen, setChosen] = useState<number | null>(null);
  const versions = history?.versions ?? [];
  const readable = versions.filter(({ version }) => version > 0);
  const shown = readable.find(({ modRevision }) => modRevision === chosen) ?? readable[0];
  return (
    <div class="history">
      <Notice title="Cannot read the history" error={error} />
      {history !== null && versions.length === 0 && <p>No version of this key can be read any more.</p>}
      {isBehind && (
        <p>
          The key has changed since. <Button onClick={follow}>Show the newest versions</Button>
        </p>
      )}
      <ol class="versions" aria-label="Versions, newest first">
        {versions.map((version) => (
          <VersionLine
            key={version.modRevision}
            version={version}
            isCurrent={version.modRevision === current?.modRevision}
            isChosen={version === shown}
            onChoose={() => {
              hold();
              setChosen(version.modRevision);
            }}
          />
        ))}
        {history?.hasMore === true && (
          <li>
            <Button onClick={loadOlder}>Show older versions</Button>
          </li>
        )}
      </ol>
      {history !== null && !history.hasMore && history.compactedRevision > 0 && (
        <p class="muted">
          What was changed before revision {history.compactedRevision} is compacted and cannot be read any
          more.
        </p>
      )}
      {shown !== undefined && (
        <PastValue
          key={shown.modRevision}
          workspace={workspace}
          name={name}
          shown={shown}
          versions={readable}
          current={current}
          onRestore={onRestore}
        />
      )}
    </div>
  );
}

function useHistory(workspace: Workspace, name: Key, current: Entry | null) {
  const [history, setHistory] = useState<Versions | null>(null);
  const [error, setError] = useState<Error | null>(null);
  /** The key when the user began to use the list. From then on the list stands still, however often the key is written. */
  const [held, setHeld] = useState<{ readonly entry: Entry | null } | null>(null);
  const hold = (): void => setHeld(held ?? { entry: current });
  const load = async (known: Versions | null, signal?: AbortSignal): Promise<void> => {
    try {
      const before = known?.versions.at(-1)?.modRevision ?? 0;
      const answer = await workspace.store.versions(name, before, pageSize, signal);
      setHistory({ ...answer, versions: [...(known?.versions ?? []), ...answer.versions] });
      setError(null);
    } catch (failure) {
      if (signal?.aborted !== true) setError(failure as Error);
    }
  };
  useEffect(() => {
    if (held !== null) return undefined;
    const controller = new AbortController();
    void load(null, controller.signal);
    return () => controller.abort();
  }, [workspace, name, current?.modRevision, held]);
  const loadOlder = (): void => {
    hold();
    void load(history);
  };
  const isBehind = held !== null && held.entry?.modRevision !== current?.modRevision;
  return { history, error, isBehind, hold, follow: () => setHeld(null), loadOlder };
}

type VersionLineProps = {
  readonly version: PastVersion;
  readonly isCurrent: boolean;
  readonly isChosen: boolean;
  readonly onChoose: () => void;
};

function VersionLine({ version: { modRevision, version }, isCurrent, isChosen, onChoose }: VersionLineProps) {
  if (version === 0) {
    return (
      <li>
        <span class="deletion">Deleted at revision {modRevision}</span>
      </li>
    );
  }
  return (
    <li>
      <button type="button" aria-pressed={isChosen} onClick={onChoose}>
        Revision {modRevision}
        <span class="muted">
          {' '}
          version {version}
          {version === 1 && ', created'}
          {isCurrent && ', now'}
        </span>
      </button>
    </li>
  );
}
