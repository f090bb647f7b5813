import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { may } from '../../../api/rights.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Notice } from '../../../components/notice.tsx';
import { type Column, Table } from '../../../components/table.tsx';
import { counted } from '../../../components/units.ts';
import { useNow } from '../../../components/use-now.ts';
import { shownKey } from '../../data/store/key.ts';
import { durationText } from '../time-left.ts';
import { LeaseDetails } from './lease-details.tsx';
import { type Lease, readLeases } from './lease-api.ts';
import { RevokeLease } from './revoke-lease.tsx';

const intervalMs = 2_000;
const limits = { first: 50, more: 1_000 };

/** The leases that end first, with their keys. */
export function LeasesView({ api }: { readonly api: Api }) {
  const [limit, setLimit] = useState(limits.first);
  const [revoked, setRevoked] = useState(0);
  const [selected, select] = useState<Lease | null>(null);
  const [revoking, revoke] = useState<string | null>(null);
  const load = async (signal: AbortSignal) => readLeases(api, limit, signal);
  const { value, error } = usePolled(load, intervalMs, [limit, revoked]);
  const nowMs = useNow();
  const hidden = value === null ? 0 : value.total - value.leases.length;
  return (
    <>
      <Notice title="Cannot read the leases" error={error} />
      {value !== null && (
        <>
          <p class="muted">
            {counted(value.total, 'lease')}. When one ends because nobody renews it, its keys are deleted.
            {hidden > 0 && ` The ${value.leases.length.toLocaleString('en')} that end first are shown.`}
          </p>
          <Table
            caption="Leases"
            columns={columnsFor(nowMs, select, revoke)}
            rows={value.leases}
            keyOf={({ id }) => id}
            empty="No client has a lease."
          />
          {hidden > 0 && limit === limits.first && (
            <p>
              <Button onClick={() => setLimit(limits.more)}>Show more</Button>
            </p>
          )}
        </>
      )}
      <CommandBlock command="quorate lease list" />
      {selected !== null && <LeaseDetails api={api} lease={selected} onClose={() => select(null)} />}
      {revoking !== null && (
        <RevokeLease
          api={api}
          lease={revoking}
          action="Revoke"
          title={`Revoke the lease ${revoking}?`}
          onRevoked={() => setRevoked(revoked + 1)}
          onClose={() => revoke(null)}
        />
      )}
    </>
  );
}

function columnsFor(
  nowMs: number,
  select: (lease: Lease) => void,
  revoke: (id: string) => void,
): readonly Column<Lease>[] {
  return [
    {
      title: 'Lease',
      cell: (lease) => (
        <button type="button" class="link" onClick={() => select(lease)}>
          {lease.id}
        </button>
      ),
    },
    { title: 'Time left', cell: ({ endsMs }) => durationText(endsMs - nowMs), isNumber: true },
    { title: 'Keys', cell: (lease) => <Keys lease={lease} /> },
    { title: 'Granted', cell: ({ ttlSeconds }) => durationText(ttlSeconds * 1_000), isNumber: true },
    {
      title: 'Actions',
      cell: ({ id, keys, keyCount }) =>
        keys.every(may.writeKey) &&
        (keyCount === 0 || may.writeSome()) && <Button onClick={() => revoke(id)}>Revoke</Button>,
    },
  ];
}

/** One of the keys, and how many others there are. The user may not read all of them. */
function Keys({ lease: { keys, keyCount } }: { readonly lease: Lease }) {
  const [first] = keys;
  if (first === undefined)
    return <span class="muted">{keyCount === 0 ? 'none' : counted(keyCount, 'key')}</span>;
  return (
    <span class="some">
      <code class="preview">{shownKey(first)}</code>
      {keyCount > 1 && <span class="muted">and {(keyCount - 1).toLocaleString('en')} more</span>}
    </span>
  );
}
