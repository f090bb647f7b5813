import { quotaState } from '@quorate/admin/findings';
import type { Api } from '../../api/api.ts';
import { usePolled } from '../../api/use-polled.ts';
import { Notice } from '../../components/notice.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { formatBytes, formatCount } from '../../components/units.ts';
import { type Key, shownKey } from '../data/store/key.ts';
import { type Quota, readQuotas } from '../data/transfer/quotas.ts';
import { addressOfPrefix } from './usage-api.ts';

const shownMax = 30;

const orDash = (limit: number | null, format: typeof formatCount) => (limit === null ? '–' : format(limit));
const freeBytesOf = ({ bytes, maxBytes }: Quota) => maxBytes && Math.max(0, maxBytes - bytes);

const columns: readonly Column<Quota>[] = [
  { title: 'Prefix', cell: ({ prefix }) => <a href={addressOfPrefix(prefix)}>{shownKey(prefix)}</a> },
  { title: 'State', cell: (quota) => <strong data-state={quotaState(quota)}>{quotaState(quota)}</strong> },
  { title: 'Keys', isNumber: true, cell: ({ keys }) => formatCount(keys) },
  { title: 'Max keys', isNumber: true, cell: ({ maxKeys }) => orDash(maxKeys, formatCount) },
  { title: 'Live', isNumber: true, cell: ({ bytes }) => formatBytes(bytes) },
  { title: 'Max live', isNumber: true, cell: ({ maxBytes }) => orDash(maxBytes, formatBytes) },
  { title: 'Free', isNumber: true, cell: (quota) => orDash(freeBytesOf(quota), formatBytes) },
];

/** The quotas that limit keys below a prefix, the fullest first. Shows nothing if there are none, as below cluster version 7. */
export function Quotas({ api, prefix }: { readonly api: Api; readonly prefix: Key }) {
  const { value: quotas, error } = usePolled((signal) => readQuotas(api, signal, prefix), null, [prefix]);
  if (error !== null) return <Notice title="Cannot list the quotas" error={error} />;
  if (quotas === null || quotas.length === 0) return null;
  return (
    <section class="usage-quotas">
      <h2>Quotas</h2>
      <Table
        caption="Quotas"
        columns={columns}
        rows={quotas.slice(0, shownMax)}
        keyOf={(quota) => quota.prefix}
      />
      <p>
        {quotas.length > shownMax && `These are the fullest ${shownMax} of ${formatCount(quotas.length)}. `}
        Only live keys count, so a compaction makes no room here. To change a limit, run{' '}
        <code>quorate quota set</code>.
      </p>
    </section>
  );
}
