import type { Api } from '../../../api/api.ts';
import { may } from '../../../api/rights.ts';
import { Button } from '../../../components/button.tsx';
import { Name } from '../../../components/name.tsx';
import { shownName } from '../../../components/shown-name.ts';
import { Notice } from '../../../components/notice.tsx';
import { submitted } from '../../../components/submitted.ts';
import { type Column, Table } from '../../../components/table.tsx';
import { formatCount } from '../../../components/units.ts';
import { typedKey } from '../../data/store/key.ts';
import { prefixRange } from '../../data/store/key-range.ts';
import type { PageProps } from '../../page.ts';
import { liveAddress } from '../live-address.ts';
import { durationText } from '../time-left.ts';
import {
  type Failure,
  failuresMax,
  findQueues,
  queuesMax,
  readFailures,
  readSummaries,
  type Summary,
} from './bullmq-api.ts';
import { defaultQueuePrefix, states } from './layout.ts';
import { addressOfQueues, queuePrefix, usePaced } from './use-queues.ts';

const intervalMs = 5_000;
/** A longer reason is folded, and only its beginning shows. */
const reasonMaxLength = 500;
const summaryLength = 200;

type Reading = {
  readonly summaries: readonly Summary[];
  readonly isComplete: boolean;
  /** Null unless one queue is chosen, and can be read. */
  readonly failures: readonly Failure[] | null;
};

/** BullMQ's queues, or the queue that the address names, with its latest failures or one job. */
export function BullmqView({ api, query }: PageProps) {
  const prefix = queuePrefix();
  const chosen = query.get('queue');
  const job = query.get('job');
  const isList = chosen === null;
  const submit = (form: HTMLFormElement): void => {
    const text = new FormData(form).get('text') as string;
    location.hash = isList ? addressOfQueues(text || defaultQueuePrefix) : liveAddress({ job: text || null });
  };
  const text = isList ? prefix : (job ?? '');
  const key = JSON.stringify([prefix, chosen, job]);
  return (
    <div class="bullmq">
      {!isList && <a href={addressOfQueues(prefix)}>All queues</a>}
      <form key={`form ${key}`} class="toolbar target" onSubmit={submitted(submit)}>
        <label class="wide">
          {isList ? "Prefix of BullMQ's keys" : 'Id of a job, or nothing for the latest failures'}
          <input name="text" defaultValue={text} spellcheck={false} autocapitalize="off" />
        </label>
        <Button type="submit">Show</Button>
      </form>
      {may.read(prefixRange(typedKey(prefix))) ? (
        <Queues key={key} api={api} prefix={prefix} chosen={chosen} job={job} />
      ) : (
        <p class="muted">You may not read all keys with this prefix.</p>
      )}
    </div>
  );
}

type QueuesProps = {
  readonly api: Api;
  readonly prefix: string;
  readonly chosen: string | null;
  readonly job: string | null;
};

function Queues({ api, prefix, chosen, job }: QueuesProps) {
  const id = job === null ? null : typedKey(job);
  const title = job === null ? 'Latest failures' : 'Job';
  const read = async (signal: AbortSignal, earlier: Reading | null): Promise<Reading> => {
    const within = typedKey(prefix) + (chosen === null ? '' : `${typedKey(chosen)}/`);
    const { queues, isComplete } = await findQueues(api, typedKey(prefix), within, signal);
    // The other queues are not listed then, so the short name may be ambiguous.
    const named = chosen === null ? queues : queues.map((queue) => ({ ...queue, name: queue.qualifiedName }));
    const summaries = await readSummaries(api, named, earlier?.summaries ?? [], signal);
    const shown = chosen === null ? undefined : summaries[0];
    const failures =
      shown?.counts === undefined
        ? null
        : await readFailures(api, shown, id, earlier?.failures ?? [], signal);
    return { summaries, isComplete, failures };
  };
  const { value, error } = usePaced(read, intervalMs, []);
  if (value === null && error === null) return <p class="muted">Reading the queues…</p>;
  return (
    <>
      <Notice title="Cannot read the queues" error={error} />
      {value?.isComplete === false && (
        <p class="muted">There may be more queues. This page shows at most the first {queuesMax}.</p>
      )}
      {value !== null && (
        <Table
          caption="Queues"
          columns={[{ title: 'Queue', cell: (row) => <QueueName row={row} prefix={prefix} /> }, ...columns]}
          rows={value.summaries}
          keyOf={({ folder }) => folder}
          empty={chosen === null ? 'No queue has this prefix.' : 'There is no such queue.'}
        />
      )}
      {value?.failures && (
        <div class="failures">
          <h2>{title}</h2>
          <Table
            caption={title}
            columns={job === null ? failureColumns : failureColumns.with(2, stateColumn)}
            rows={value.failures}
            keyOf={({ id }) => id}
            empty={job === null ? 'None' : 'No job has this id.'}
          />
          {value.failures.length === failuresMax && <p class="muted">These are the latest {failuresMax}.</p>}
        </div>
      )}
    </>
  );
}

function QueueName({ row, prefix }: { readonly row: Summary; readonly prefix: string }) {
  return (
    <>
      <a href={addressOfQueues(prefix, row)} title={shownName(row.qualifiedName)}>
        <Name text={row.name} />
      </a>
      {row.isPaused === true && <small class="expired"> Paused</small>}
      {row.problem !== undefined && <small class="deleted"> {row.problem}</small>}
    </>
  );
}

const columns: readonly Column<Summary>[] = [
  // Failed jobs come first, so that a phone shows them without scrolling.
  ...(['failed', ...states.filter((state) => state !== 'failed')] as const).map((state) => ({
    title: state.charAt(0).toUpperCase() + state.slice(1).replace('-', ' '),
    isNumber: true,
    cell: ({ counts }: Summary) => {
      if (counts === undefined) return null;
      const emphasis = state === 'failed' ? 'deleted' : '';
      return <span class={counts[state] === 0 ? 'muted' : emphasis}>{formatCount(counts[state])}</span>;
    },
  })),
  {
    title: 'Workers',
    isNumber: true,
    cell: ({ workers }) => workers && `${formatCount(workers.count)}${workers.isComplete ? '' : '+'}`,
  },
  {
    title: 'Next job created',
    isNumber: true,
    cell: ({ head }) =>
      head && <span title={dateText(head.createdMs)}>{durationText(Date.now() - head.createdMs)} ago</span>,
  },
];

const failureColumns: readonly Column<Failure>[] = [
  {
    title: 'Job',
    cell: ({ id }) => (
      <code>
        <Name text={id} />
      </code>
    ),
  },
  { title: 'Name', cell: ({ name }) => name !== null && <Name text={name} /> },
  { title: 'Failed at', cell: ({ timeMs }) => timeMs !== null && <time>{dateText(timeMs)}</time> },
  { title: 'Reason', cell: ({ reason, traces }) => [reasonText(reason), tracesText(traces)] },
];

const stateColumn: Column<Failure> = {
  title: 'State',
  cell: ({ state = 'unknown', timeMs }) => (timeMs === null ? state : `${state} on ${dateText(timeMs)}`),
};

function reasonText(reason: string | null) {
  if (reason === null) return <span class="deleted">The job's status is damaged.</span>;
  if (reason.length <= reasonMaxLength) return reason;
  return (
    <details>
      <summary>
        <span>{reason.slice(0, summaryLength)}… </span>The whole reason
      </summary>
      {reason}
    </details>
  );
}

function tracesText(traces: readonly string[]) {
  if (traces.length === 0) return null;
  return (
    <details>
      <summary>Stack trace</summary>
      <code>{traces.toReversed().join('\n\nAn earlier attempt:\n')}</code>
    </details>
  );
}

function dateText(timeMs: number): string {
  return new Date(timeMs).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
}
