import { useEffect, useRef, useState } from 'preact/hooks';
import type { Api } from '../../api/api.ts';
import { numberOf } from '../../api/json-values.ts';
import { may } from '../../api/rights.ts';
import { usePolled } from '../../api/use-polled.ts';
import { Button } from '../../components/button.tsx';
import { Notice } from '../../components/notice.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { counted, formatBytes, formatCount, formatRate } from '../../components/units.ts';
import { type Key, shownKey, typedKey } from '../data/store/key.ts';
import { foldersAround } from '../data/tree/folders.ts';
import { addressOfView } from '../data/workspace/data-address.ts';
import { separator } from '../data/workspace/separator.ts';
import type { PageProps } from '../page.ts';
import { CompactDialog } from './compact-dialog.tsx';
import { Quotas } from './quotas.tsx';
import { addressOfPrefix, type Row, toRow, toStoreUsage, usage } from './usage-api.ts';

/** What fills the store, one level at a time. A measurement reads every version, so it is repeated only on request. */
export function UsagePage({ api, query }: PageProps) {
  const prefix = typedKey(query.get('prefix') ?? '');
  const [round, setRound] = useState(0);
  const path = useRef<HTMLElement>(null);
  // The link that was followed is gone, and the keyboard goes on from the path.
  useEffect(() => {
    if (query.has('prefix')) path.current?.focus();
  }, [prefix]);
  const measureAgain = (): void => {
    setRound(round + 1);
    // The button that opened the dialog goes with the measurement.
    setTimeout(() => path.current?.focus());
  };
  const above = foldersAround(prefix, separator()).filter((folder) => folder !== prefix);
  return (
    <div class="usage">
      <div class="usage-top">
        <nav ref={path} tabIndex={-1} aria-label="Prefix">
          {(prefix === '' ? [] : ['', ...above]).map((folder) => (
            <a key={folder} href={addressOfPrefix(folder)}>
              {shownKey(folder) || 'All keys'}
            </a>
          ))}
          <strong>{shownKey(prefix) || 'All keys'}</strong>
        </nav>
        <a href={addressOfView({ kind: 'prefix', prefix, isOpened: true })}>Show the keys</a>
        <Button onClick={() => setRound(round + 1)}>Measure again</Button>
      </div>
      <Measurement key={`${round} ${prefix}`} api={api} prefix={prefix} onCompacted={measureAgain} />
    </div>
  );
}

type MeasurementProps = { readonly api: Api; readonly prefix: Key; readonly onCompacted: () => void };

function Measurement({ api, prefix, onCompacted }: MeasurementProps) {
  const request = { prefix: btoa(prefix), separator: btoa(separator()), limit: 30 };
  const { value, error } = usePolled((signal) => api.call(usage, request, signal), null);
  if (error !== null) return <Notice title="Cannot measure the usage" error={error} />;
  if (value === null) return <p role="status">Measuring…</p>;
  const total = toRow(value.total);
  const store = value.store && toStoreUsage(value.store);
  const restRows = numberOf(value.rest_rows);
  const rows = [...(value.rows ?? []), ...(restRows > 0 ? [value.rest] : [])].map(toRow);
  const widestBytes = Math.max(1, ...rows.map((row) => row.liveBytes + row.historyBytes));
  const widthOf = (bytes: number) => ({ width: `${(100 * bytes) / widestBytes}%` });
  const seconds = (value.window_ms ?? 0) / 1_000;
  const columns: Column<Row>[] = [
    { title: 'Prefix', cell: (row) => (row.name === '' ? `${formatCount(restRows)} more` : linkTo(row)) },
    {
      title: 'Size',
      cell: (row) => (
        <div class="usage-bar" aria-hidden="true">
          <span class="usage-live" style={widthOf(row.liveBytes)} />
          <span class="usage-history" style={widthOf(row.historyBytes)} />
        </div>
      ),
    },
    { title: 'Keys', isNumber: true, cell: (row) => formatCount(row.keys) },
    { title: 'Live', isNumber: true, cell: (row) => formatBytes(row.liveBytes) },
    { title: 'History', isNumber: true, cell: (row) => formatBytes(row.historyBytes) },
    {
      title: 'Writes/s',
      isNumber: true,
      cell: (row) => (seconds === 0 ? '–' : formatRate(row.writes / seconds)),
    },
  ];
  return (
    <>
      <p role="status">
        {counted(total.keys, 'key')}: <span class="usage-swatch usage-live" /> {formatBytes(total.liveBytes)}{' '}
        live, <span class="usage-swatch usage-history" /> {formatBytes(total.historyBytes)} of history.
        {value.is_partial === true && ' Only the keys that you may read are counted.'}
      </p>
      {store && (
        <p>
          Also stored: {counted(store.leases, 'lease')} ({formatBytes(store.leaseBytes)}),{' '}
          {counted(store.clientSessions, 'client session')} ({formatBytes(store.clientSessionBytes)}), and{' '}
          {formatBytes(store.overheadBytes)} of overhead.
        </p>
      )}
      <Table
        caption="Usage by prefix"
        columns={columns}
        rows={rows}
        keyOf={(row) => row.name}
        empty="No keys"
      />
      <Quotas api={api} prefix={prefix} />
      {total.historyBytes > 0 && (
        <History api={api} revision={numberOf(value.header?.revision)} onDone={onCompacted} />
      )}
    </>
  );
}

function History(props: { readonly api: Api; readonly revision: number; readonly onDone: () => void }) {
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <h2>Why a deletion frees no space in the store at once</h2>
      <p>
        Deleted keys and earlier values stay as history, for undo and for watches that resume. History counts
        toward the quota of the whole store until a compaction removes it, but never toward the quota of a
        prefix. By default, the members compact by themselves: what is old, and more when the store's quota is
        nearly used. If a deletion is the latest change, a compaction leaves the names of its keys until the
        next write.
      </p>
      {may.administer() ? (
        <Button onClick={() => setAsking(true)}>Compact the history…</Button>
      ) : (
        <p>An administrator can compact it now.</p>
      )}
      {isAsking && <CompactDialog {...props} onClose={() => setAsking(false)} />}
    </>
  );
}

function linkTo({ name, isKey }: Row) {
  return (
    <a href={isKey ? addressOfView({ kind: 'key', key: name }) : addressOfPrefix(name)}>{shownKey(name)}</a>
  );
}
