import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { may } from '../../../api/rights.ts';
import { keyOfBytes } from '../../data/store/key.ts';
import { prefixRange } from '../../data/store/key-range.ts';
import { Notice } from '../../../components/notice.tsx';
import { type Column, Table } from '../../../components/table.tsx';
import { useNow } from '../../../components/use-now.ts';
import { RevokeLease } from '../leases/revoke-lease.tsx';
import { durationText } from '../time-left.ts';
import { type QueueEntry, type Queue, readQueues } from './queue-api.ts';

const intervalMs = 2_000;
const limit = 200;

/** A place in a queue. The owner's `rank` is 0. */
type Row = { readonly queue: Queue; readonly place: QueueEntry; readonly rank: number };

/** Locks and elections: who owns them, and who waits in which order. */
export function QueuesView({ api }: { readonly api: Api }) {
  const [released, setReleased] = useState(0);
  const load = async (signal: AbortSignal) => readQueues(api, limit, signal);
  const { value, error } = usePolled(load, intervalMs, [released]);
  const nowMs = useNow();
  return (
    <>
      <Notice title="Cannot read the locks and elections" error={error} />
      {value !== null && (
        <>
          <p class="muted">
            {value.total.toLocaleString('en')} locks and elections.
            {value.total > value.queues.length && ` The first ${value.queues.length} are shown.`} The next in
            line becomes the owner when the owner releases its place, or when its time is over.
          </p>
          <Table
            caption="Locks and elections"
            columns={columnsFor(api, nowMs, () => setReleased(released + 1))}
            rows={value.queues.flatMap((queue) =>
              queue.places.map((place, rank): Row => ({ queue, place, rank })),
            )}
            keyOf={({ queue, place }) => `${queue.name}/${place.lease}`}
            empty="No client holds a lock or leads an election."
          />
        </>
      )}
    </>
  );
}

function columnsFor(api: Api, nowMs: number, onReleased: () => void): readonly Column<Row>[] {
  return [
    {
      title: 'Name',
      cell: ({ queue, rank }) => <span class={rank === 0 ? '' : 'for-screen-readers'}>{queue.name}</span>,
    },
    { title: 'Place', cell: (row) => <PlaceText {...row} /> },
    { title: 'Client', cell: ({ place }) => nameOf(place) },
    {
      title: 'Fencing token',
      cell: ({ place, rank }) => <span class={rank === 0 ? '' : 'muted'}>{place.createRevision}</span>,
      isNumber: true,
    },
    { title: 'Time left', cell: ({ place }) => durationText(place.endsMs - nowMs), isNumber: true },
    { title: 'Actions', cell: (row) => <Release api={api} row={row} onReleased={onReleased} /> },
  ];
}

function PlaceText({ queue, rank }: Row) {
  if (rank === 0) return <strong class="owner">owner</strong>;
  const hidden = queue.length - queue.places.length;
  const isLast = rank === queue.places.length - 1;
  return (
    <span class="waits">
      {ordinal(rank)} in line{isLast && hidden > 0 && ` (${hidden.toLocaleString('en')} more behind)`}
    </span>
  );
}

/** Takes away a place by the end of its lease. */
function Release({
  api,
  row: { queue, place, rank },
  onReleased,
}: {
  readonly api: Api;
  readonly row: Row;
  readonly onReleased: () => void;
}) {
  const next = queue.places[1];
  const isOwner = rank === 0;
  const start = keyOfBytes(queue.nameBytes);
  if (!may.writeSome(prefixRange(start))) return null;
  return (
    <RevokeLease
      api={api}
      lease={place.lease}
      action={isOwner ? 'Release' : 'Remove'}
      title={isOwner ? `Release ${queue.name}?` : `Remove ${nameOf(place)} from the queue?`}
      onRevoked={onReleased}
    >
      {isOwner && (
        <p>
          {next === undefined
            ? `${nameOf(place)} loses its place, and nobody waits for it.`
            : `The next owner is ${nameOf(next)}.`}{' '}
          If the old one is stuck, it may act once more before it notices.
        </p>
      )}
    </RevokeLease>
  );
}

function ordinal(rank: number): string {
  const suffixes: Readonly<Record<number, string>> = { 1: 'st', 2: 'nd', 3: 'rd' };
  const suffix = rank > 10 && rank < 20 ? undefined : suffixes[rank % 10];
  return `${rank}${suffix ?? 'th'}`;
}

/** `quorate lock` and many clients write who they are. Others can be told by their leases. */
function nameOf({ value, lease }: QueueEntry): string {
  return value === '' ? `lease ${lease}` : value;
}
