import { useMemo, useState } from 'preact/hooks';
import type { Sample } from '../../api/cluster-report.ts';
import { Table } from '../../components/table.tsx';
import { formatLatency, formatRate, formatTime } from '../../components/units.ts';
import { type Line, LinePlot } from './line-plot.tsx';
import {
  highestOf,
  latencyOf,
  latestOf,
  type Percentile,
  perSecond,
  plottedTimes,
  type Value,
  valuesAt,
} from './plotted-values.ts';
import { shownNameOf } from './quorum.ts';
import type { ClusterView } from './use-cluster.ts';

type Plot = {
  readonly title: string;
  readonly valueOf: (sample: Sample, percentile: Percentile) => Value;
  readonly isLatency: boolean;
};

/** In rows of three: writes, then reads. */
const plots: readonly Plot[] = [
  {
    title: 'Writes per second',
    valueOf: (sample) => perSecond(sample.writes.count, sample),
    isLatency: false,
  },
  { title: 'Write latency', valueOf: ({ writes }, each) => latencyOf(writes, each), isLatency: true },
  { title: 'Flush to disk', valueOf: ({ flushes }, each) => latencyOf(flushes, each), isLatency: true },
  { title: 'Reads per second', valueOf: (sample) => perSecond(sample.reads.count, sample), isLatency: false },
  { title: 'Read latency', valueOf: ({ reads }, each) => latencyOf(reads, each), isLatency: true },
  {
    title: 'Changes applied per second',
    valueOf: (sample) => perSecond(sample.changes, sample),
    isLatency: false,
  },
];

const percentiles: Readonly<Record<Percentile, string>> = { median: 'Median', p99: '99th percentile' };

/** What the members did in the last ten minutes, as plots and as a table. */
export function HistoryPlots({ view }: { readonly view: ClusterView }) {
  const [percentile, setPercentile] = useState<Percentile>('p99');
  const { report, metrics, receivedMs } = view;
  const name = (id: string): string =>
    shownNameOf(report.members.find((member) => member.id === id) ?? { id, name: '' });
  const changes = metrics.leaderChanges();
  const times = useMemo(() => plottedTimes(metrics.members.values(), receivedMs), [view]);
  const lines = useMemo(
    () => plots.map(({ valueOf }) => linesOf(view, times, (sample) => valueOf(sample, percentile))),
    [view, percentile],
  );
  return (
    <section aria-labelledby="metrics-history">
      <div class="heading">
        <h2 id="metrics-history">The last ten minutes</h2>
        <span class="muted">Requests count at the member that answers the client.</span>
        <label class="inline-field">
          Latency
          <select
            value={percentile}
            onChange={({ currentTarget }) => setPercentile(currentTarget.value as Percentile)}
          >
            {Object.entries(percentiles).map(([value, title]) => (
              <option key={value} value={value}>
                {title}
              </option>
            ))}
          </select>
        </label>
      </div>
      <div class="plots">
        {plots.map(({ title, isLatency }, place) => (
          <LinePlot
            key={title}
            title={title}
            times={times}
            lines={lines[place] ?? []}
            format={isLatency ? formatLatency : formatRate}
            isLogarithmic={isLatency}
            marks={changes.map(({ timeMs, leader }) => ({ timeMs, text: `${name(leader)} leads` }))}
          />
        ))}
      </div>
      <details>
        <summary>The same as a table</summary>
        <FigureTable lines={lines} />
        <p>
          {changes.length === 0
            ? 'The leader did not change.'
            : changes
                .map(
                  ({ timeMs, leader, term }) =>
                    `${formatTime(timeMs)}: ${name(leader)} leads in term ${term}.`,
                )
                .join(' ')}
        </p>
      </details>
    </section>
  );
}

function linesOf(
  { report, metrics }: ClusterView,
  times: readonly number[],
  valueOf: (sample: Sample) => Value,
): readonly Line[] {
  return report.members.flatMap((member) => {
    const { place = 0, samples = [] } = metrics.members.get(member.id) ?? {};
    const line = { name: shownNameOf(member), place, values: valuesAt(times, samples, valueOf) };
    return samples.length === 0 ? [] : line;
  });
}

/** The latest and the highest value of each line. */
function FigureTable({ lines }: { readonly lines: readonly (readonly Line[])[] }) {
  const rows = plots.map((plot, place) => ({ ...plot, lines: lines[place] ?? [] }));
  const figures = ({ lines: all, isLatency }: (typeof rows)[number], name: string) => {
    const values = all.find((line) => line.name === name)?.values ?? [];
    const [now, highest] = [latestOf(values), highestOf(values)].map((value) =>
      value === null ? '–' : (isLatency ? formatLatency : formatRate)(value),
    );
    return (
      <>
        {now}
        {highest !== '–' && <small>at most {highest}</small>}
      </>
    );
  };
  return (
    <Table
      caption="The last ten minutes in figures"
      rows={rows}
      keyOf={({ title }) => title}
      columns={[
        { title: 'Figure', cell: ({ title }) => title },
        ...(lines[0] ?? []).map(({ name }) => ({
          title: name,
          cell: (row: (typeof rows)[number]) => figures(row, name),
          isNumber: true,
        })),
      ]}
    />
  );
}
