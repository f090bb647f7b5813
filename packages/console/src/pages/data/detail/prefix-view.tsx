import { useState } from 'preact/hooks';
import { ApiError, permissionDenied } from '../../../api/api-error.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { may } from '../../../api/rights.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Notice } from '../../../components/notice.tsx';
import { type Column, Table } from '../../../components/table.tsx';
import { counted, formatBytes } from '../../../components/units.ts';
import { rangeCommand } from '../commands/commands.ts';
import { type Key, shownKey } from '../store/key.ts';
import { allKeys, type KeyRange, prefixOf, prefixRange } from '../store/key-range.ts';
import type { FolderEntry } from '../store/key-store.ts';
import { CopyDialog } from '../transfer/copy-dialog.tsx';
import { DeleteDialog } from '../transfer/delete-dialog.tsx';
import { ExportDialog } from '../transfer/export-dialog.tsx';
import { ImportDialog } from '../transfer/import-dialog.tsx';
import { addressOfView, type View } from '../workspace/data-address.ts';
import { KeyHeading } from '../workspace/key-heading.tsx';
import type { Workspace } from '../workspace/workspace.ts';
import { TimeToLive, ValueBeginning } from './preview-cells.tsx';

type PrefixViewProps = { readonly workspace: Workspace; readonly prefix: Key };
type Action = 'export' | 'import' | 'copy' | 'delete';

const intervalMs = 5_000;
/** Counting takes as long as there are keys, so more than these are counted again only at a refresh. */
const recountedMax = 10_000;
const shownMax = 20;
const previewBytes = 120;

/** All keys with a prefix: how many there are, the first ones, and what can be done with all of them. */
export function PrefixView({ workspace, prefix }: PrefixViewProps) {
  const range = prefixRange(prefix);
  const [action, setAction] = useState<Action | null>(null);
  const [message, setMessage] = useState<string | null>(null);
  /** The keys are read and counted anew when a dialog closes, and at a refresh. */
  const round = `${action === null} ${workspace.tree.refreshes}`;
  const { value: listing, error } = usePolled(
    (signal) => workspace.store.list(range, { prefix, separator: '', limit: shownMax, previewBytes }, signal),
    intervalMs,
    [workspace, prefix, round],
  );
  const isRefused = error instanceof ApiError && error.code === permissionDenied && prefix === '';
  const props = { workspace, prefix, onClose: () => setAction(null), onDone: setMessage };
  const open = (opened: Action): void => {
    setMessage(null);
    setAction(opened);
  };
  if (isRefused && action === null) return <ReadablePrefixes roots={workspace.tree.roots} />;
  return (
    <>
      <KeyHeading name={prefix} />
      <Notice title="Cannot read these keys" error={error} />
      <p class="summary" role="status" hidden={error !== null}>
        {listing === null ? (
          'Counting…'
        ) : listing.next === null ? (
          counted(listing.items.length, 'key')
        ) : (
          <Total key={round} workspace={workspace} range={range} shown={listing.items.length} />
        )}
      </p>
      <p class="outcome" role="status" hidden={message === null}>
        {message}
      </p>
      <div class="toolbar">
        {may.writeSome(range) && (
          <a class="button primary" href={addressOfView({ kind: 'new', prefix })}>
            New key
          </a>
        )}
        {may.writeSome(range) && <Button onClick={() => open('import')}>Import</Button>}
        <Button onClick={() => open('export')}>Export</Button>
        {may.writeSome() && <Button onClick={() => open('copy')}>Copy to…</Button>}
        {may.write(range) && (
          <Button kind="destructive" onClick={() => open('delete')}>
            Delete
          </Button>
        )}
        <a href={addressOfView({ kind: 'deleted', prefix })}>Deleted keys</a>
      </div>
      {listing !== null && (
        <Table
          caption="First keys"
          columns={columnsFor(workspace, prefix)}
          rows={listing.items}
          keyOf={({ key }) => key}
          empty="There are no keys here"
        />
      )}
      <CommandBlock command={rangeCommand('get', range, '--keys-only')} />
      {action === 'export' && <ExportDialog {...props} />}
      {action === 'import' && <ImportDialog {...props} />}
      {action === 'copy' && <CopyDialog {...props} />}
      {action === 'delete' && <DeleteDialog {...props} />}
    </>
  );
}

type TotalProps = { readonly workspace: Workspace; readonly range: KeyRange; readonly shown: number };

/** The number of keys in a range that has more than are shown. */
function Total({ workspace, range, shown }: TotalProps) {
  const [last] = useState({ count: 0, revision: 0 });
  const { value: total } = usePolled(
    async (signal) =>
      last.count > recountedMax ? last : Object.assign(last, await workspace.store.count(range, signal)),
    intervalMs,
    [workspace],
  );
  const number =
    total === null || total.count < shown
      ? `More than ${counted(shown, 'key')}`
      : counted(total.count, 'key') + (total.count > recountedMax ? ` at revision ${total.revision}` : '');
  return <>{`${number}, of which these are the first ${shown}`}</>;
}

function columnsFor({ api }: Workspace, prefix: Key): readonly Column<FolderEntry>[] {
  return [
    {
      title: 'Key',
      cell: ({ key }: FolderEntry) => (
        <a href={addressOfView({ kind: 'key', key })}>
          {shownKey(key.slice(prefix.length)) || shownKey(key)}
        </a>
      ),
    },
    { title: 'Value', cell: ({ preview }) => preview && <ValueBeginning preview={preview} /> },
    { title: 'Size', cell: ({ preview }) => preview && formatBytes(preview.size), isNumber: true },
    {
      title: 'Time to live',
      cell: ({ preview }) =>
        preview?.lease ? <TimeToLive api={api} lease={preview.lease} /> : <span class="muted">–</span>,
      isNumber: true,
    },
    { title: 'Version', cell: ({ version }: FolderEntry) => version, isNumber: true },
    { title: 'Revision', cell: ({ modRevision }: FolderEntry) => modRevision, isNumber: true },
  ];
}

/** Leads users who may not read everything to what they may read. */
function ReadablePrefixes({ roots }: { readonly roots: readonly KeyRange[] }) {
  const readable = roots.filter((range) => range !== allKeys);
  if (readable.length === 0) return <p>You may not read any keys. An administrator can give you a role.</p>;
  return (
    <>
      <KeyHeading name="" />
      <p>You may read a part of the keys:</p>
      <ul>
        {readable.map((range) => (
          <li key={range.start}>
            <a href={addressOfView(viewOfRange(range))}>{shownKey(range.start)}</a>
            {prefixOf(range) === null && range.end !== `${range.start}\0` && ' and those after it'}
          </li>
        ))}
      </ul>
    </>
  );
}

function viewOfRange(range: KeyRange): View {
  const { start, end } = range;
  return end === `${start}\0`
    ? { kind: 'key', key: start }
    : { kind: 'prefix', prefix: start, isOpened: true };
}
