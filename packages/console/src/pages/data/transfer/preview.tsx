import { useState } from 'preact/hooks';
import { usePolled } from '../../../api/use-polled.ts';
import { Notice } from '../../../components/notice.tsx';
import { counted, formatBytes, formatCount } from '../../../components/units.ts';
import { type Key, shownKey } from '../store/key.ts';
import type { KeyRange } from '../store/key-range.ts';
import type { KeyStore } from '../store/key-store.ts';
import type { Workspace } from '../workspace/workspace.ts';

/** For a dialog about all keys with a prefix. */
export type PrefixDialogProps = {
  readonly workspace: Workspace;
  readonly prefix: Key;
  readonly onClose: () => void;
  /** Called with a sentence about what was done, before the dialog closes. */
  readonly onDone: (message: string) => void;
};

/** What a range has at one revision. */
export type Extent = {
  readonly count: number;
  readonly revision: number;
  /** The size of all keys and values, or of the first ones if there is more than `measuredMaxBytes`. */
  readonly bytes: number;
  readonly isMeasured: boolean;
  readonly first: readonly Key[];
};

/** More is not measured: it would have to come through the network. */
const measuredMaxBytes = 16 * 1024 ** 2;
export const firstMax = 5;

/** Counts the keys of a range at once, and then measures them. Null until the keys are counted. A new `round` does it again. */
export function useExtent(store: KeyStore, range: KeyRange, round = 0) {
  const [extent, setExtent] = useState<Extent | null>(null);
  const measure = async (signal: AbortSignal): Promise<void> => {
    setExtent(null);
    const total = await store.count(range, signal);
    let measured: Extent = { ...total, bytes: 0, isMeasured: false, first: [] };
    setExtent(measured);
    const { revision } = total;
    for await (const part of store.stream(range, { revision, keysOnly: false }, signal)) {
      // Base64 takes four characters for three bytes.
      const bytes = part.reduce((sum, { key, value = '' }) => sum + (key.length + value.length) * 0.75, 0);
      const first = [...measured.first, ...part.slice(0, firstMax).map(({ key }) => atob(key))];
      measured = { ...measured, bytes: measured.bytes + bytes, first: first.slice(0, firstMax) };
      if (measured.bytes > measuredMaxBytes) break;
    }
    setExtent({ ...measured, isMeasured: measured.bytes <= measuredMaxBytes });
  };
  return { extent, error: usePolled(measure, null, [round]).error };
}

/** Says how many keys there are, how large they are, and which ones come first. */
export function Preview({ extent, error }: ReturnType<typeof useExtent>) {
  if (extent === null) {
    return error === null ? (
      <p role="status">Counting…</p>
    ) : (
      <Notice title="Cannot read the keys" error={error} />
    );
  }
  const { count, bytes, isMeasured, first, revision } = extent;
  const size = `${isMeasured ? '' : 'more than '}${formatBytes(Math.round(bytes))}`;
  return (
    <div role="status">
      <p>
        <strong>{counted(count, 'key')}</strong>
        {first.length > 0 && `, ${size}`} at revision {revision}
        {count > 0 && ':'}
      </p>
      <KeyNames keys={first} count={count} />
    </div>
  );
}

const namedMax = 1_000;

type KeyNamesProps = { readonly keys: readonly Key[]; readonly count?: number };

/** Names keys, which are the first of `count`. */
export function KeyNames({ keys, count = keys.length }: KeyNamesProps) {
  const named = keys.slice(0, namedMax);
  return (
    <ul class="first-keys">
      {named.map((key) => (
        <li key={key}>{shownKey(key)}</li>
      ))}
      {named.length > 0 && count > named.length && (
        <li class="muted">and {formatCount(count - named.length)} more</li>
      )}
    </ul>
  );
}

/** Names some keys in a sentence. */
export function someKeys(keys: readonly Key[]): string {
  return keys.slice(0, firstMax).map(shownKey).join(', ') + (keys.length > firstMax ? ' and more' : '');
}
