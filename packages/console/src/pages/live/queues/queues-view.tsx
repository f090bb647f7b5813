import { useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { may } from '../../../api/rights.ts';
import { keyOfBytes } from '../../data/store/key.ts';
import { prefixRange } from '../../data/store/key-range.ts';
import { Button } from '../../../components/button.tsx';
import { Notice } from '../../../components/notice.tsx';
import { type Column, Table } from '../../../components/table.tsx';
import { useNow } from '../../../components/use-now.ts';
import { type Difference, RevokeLease } from '../leases/revoke-lease.tsx';
import { durationText } from '../time-left.ts';
import { type QueueEntry, type Queue, readQueues } from './queue-api.ts';

const intervalMs = 2_000;
const limit = 200;
/** A dialog reads more, so that it finds its lock after new ones have pushed that off the page. */
const dialogLimit = 1_000;

/** A place in a queue. The owner's `rank` is 0. */
type Row = { readonly queue: Queue; readonly place: QueueEntry; readonly rank: number };

/** Locks and elections: who owns them, and who waits in which order. */
export function QueuesView({ api }: { readonly api: Api }) {
  const [released, setReleased] = useState(0);
  const [releasing, release] = useState<Row | null>(null);
  const load = async (signal: AbortSignal) => readQueues(api, limit, signal);
  const { value, error } = usePolled(load, intervalMs, [released]);
  const nowMs = useNow();
  return (
    <>
      <Notice title="Cannot read the locks and elections" error={error} />
      {value !== null && (
        <>
          <p class="muted">
            {value.total === 1
              ? '1 lock or election'
              : `${value.total.toLocaleString('en')} locks and elections`}
            .{value.total > value.queues.length && ` The first ${value.queues.length} are shown.`} The next in
            line becomes the owner when the owner releases its place, or when its time is over.
          </p>
          <Table
            caption="Locks and elections"
            columns={columnsFor(nowMs, release)}
            rows={value.queues.flatMap(rowsOf)}
            keyOf={({ queue, place }) => `${queue.name}/${place.lease}`}
            empty="No client holds a lock or leads an election."
          />
        </>
      )}
      {releasing !== null && (
        <Release
          api={api}
          row={releasing}
          onAccept={release}
          onReleased={() => setReleased(released + 1)}
          onClose={() => release(null)}
        />
      )}
    </>
  );
}

function rowsOf(queue: Queue): readonly Row[] {
  return queue.places.map((place, rank) => ({ queue, place, rank }));
}

function columnsFor(nowMs: number, release: (row: Row) => void): readonly Column<Row>[] {
  return [
    {
      title: 'Name',
      cell: ({ queue, rank }) => <bdi class={rank === 0 ? '' : 'for-screen-readers'}>{queue.name}</bdi>,
    },
    { title: 'Place', cell: (row) => <PlaceText {...row} /> },
    { title: 'Client', cell: ({ place }) => nameOf(place) },
    {
      title: 'Fencing token',
      cell: ({ place, rank }) => <span class={rank === 0 ? '' : 'muted'}>{place.createRevision}</span>,
      isNumber: true,
    },
    { title: 'Time left', cell: ({ place }) => durationText(place.endsMs - nowMs), isNumber: true },
    {
      title: 'Actions',
      cell: (row) =>
        may.writeSome(prefixRange(keyOfBytes(row.queue.nameBytes))) && (
          <Button onClick={() => release(row)}>{row.rank === 0 ? 'Release' : 'Remove'}</Button>
        ),
    },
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

type ReleaseProps = {
  readonly api: Api;
  readonly row: Row;
  /** The user goes on with the same client in its new place. */
  readonly onAccept: (row: Row) => void;
  readonly onReleased: () => void;
  readonly onClose: () => void;
};

/** Takes away the place that the user saw, by the end of its lease. */
function Release({ api, row: { queue, place, rank }, onAccept, onReleased, onClose }: ReleaseProps) {
  const next = queue.places[1];
  const isOwner = rank === 0;
  const compare = async (signal?: AbortSignal): Promise<Difference | null> => {
    const { queues } = await readQueues(api, dialogLimit, signal);
    const rows = queues.filter(({ name }) => name === queue.name).flatMap(rowsOf);
    const now = rows.find((row) => row.place.lease === place.lease);
    if (now === undefined) {
      const owner = rows[0] === undefined ? 'Nobody' : nameOf(rows[0].place);
      return { text: `${nameOf(place)} has left its place in the meantime. ${owner} is the owner now.` };
    }
    const isSame = now.place.createRevision === place.createRevision;
    if (isSame && (now.rank === 0) === isOwner) return null;
    const change = isSame ? 'has become the owner' : 'has left and come back';
    return { text: `${nameOf(place)} ${change} in the meantime.`, accept: () => onAccept(now) };
  };
  return (
    <RevokeLease
      api={api}
      lease={place.lease}
      action={isOwner ? 'Release' : 'Remove'}
      title={isOwner ? `Release ${queue.name}?` : `Remove ${nameOf(place)} from the queue?`}
      compare={compare}
      onRevoked={onReleased}
      onClose={onClose}
    >
      {isOwner && (
        <p>
          {nameOf(place)} loses its place.{' '}
          {next === undefined ? 'Nobody waits for it.' : `The next owner is ${nameOf(next)}.`} If the old one
          is stuck, it may act once more before it notices.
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
