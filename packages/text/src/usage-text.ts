import type { StoreUsage } from '@quorate/protocol';
import { printable } from './printable.ts';

type Row = { readonly prefix: Uint8Array; readonly liveBytes: number; readonly historyBytes: number };

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
const shownMaxLength = 100;
/** Less than this explains no full store. */
const namedMinBytes = 64 * 1024;

/** A prefix for a terminal. A key can be a megabyte long, so the end of a long one is left out. */
export function shortName(prefix: Uint8Array): string {
  const name = printable(prefix);
  return name.length > shownMaxLength ? `${name.slice(0, shownMaxLength)}...` : name;
}

/** A sentence that names these prefixes. Empty without rows. */
export function describeLargest(rows: readonly Row[]): string {
  const named = rows.map(
    ({ prefix, liveBytes, historyBytes }) => `${shortName(prefix)} (${sizeText(liveBytes + historyBytes)})`,
  );
  return named.length === 0 ? '' : `The largest prefixes: ${named.join(', ')}.`;
}

/** How logs, errors and advice explain the alarm NOSPACE: the largest prefixes, and what else outweighs the present keys. */
export function describeUsage(usage: {
  readonly rows: readonly Row[];
  readonly total: Omit<Row, 'prefix'> | undefined;
  readonly store?: StoreUsage | undefined;
}): string {
  const { rows, total, store } = usage;
  const largest = describeLargest(rows);
  if (store === undefined || total === undefined) return largest;
  const parts = [
    { name: 'history', bytes: total.historyBytes },
    { name: `${store.leases} leases`, bytes: store.leaseBytes },
    { name: `${store.clientSessions} client sessions`, bytes: store.clientSessionBytes },
    { name: 'overhead', bytes: store.overheadBytes },
  ]
    .filter(({ bytes }) => bytes > Math.max(total.liveBytes, namedMinBytes))
    .map(({ name, bytes }) => `${name} (${sizeText(bytes)})`);
  return parts.length === 0
    ? largest
    : `${largest} Larger than the present keys: ${parts.join(', ')}.`.trim();
}

/** A number of bytes with a unit, such as `1.5 MiB`. */
export function sizeText(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${units[power]}`;
}
