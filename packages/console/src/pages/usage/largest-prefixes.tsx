import { describeUsage } from '@quorate/text';
import type { Api } from '../../api/api.ts';
import { usePolled } from '../../api/use-polled.ts';
import { addressOf } from '../../navigation/location.ts';
import { bytesOfKey } from '../data/store/key.ts';
import { largest, toRow, toStoreUsage } from './usage-api.ts';

/** Explains the alarm NOSPACE. A user who may not read all keys gets only the link. */
export function LargestPrefixes({ api }: { readonly api: Api }) {
  const { value } = usePolled((signal) => api.call(largest, {}, signal), null);
  const rows = (value?.rows ?? []).map(toRow).map((row) => ({ ...row, prefix: bytesOfKey(row.name) }));
  const usage = { rows, total: toRow(value?.total), store: value?.store && toStoreUsage(value.store) };
  return (
    <p>
      {describeUsage(usage)} <a href={addressOf('usage')}>See what fills the store.</a>
    </p>
  );
}
