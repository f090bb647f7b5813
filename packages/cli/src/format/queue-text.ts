import type { FoundQueue, QueueDetails, QueueSummary } from '@quorate/adapters/queues';
import { formatTable } from './table.ts';
import { shown, timeText } from './cells.ts';

const states = [
  'waiting',
  'prioritized',
  'delayed',
  'active',
  'waiting-children',
  'completed',
  'failed',
] as const;
const reasonMaxLength = 200;

/** Returns what to call each of these queues: the name that the program gave, or the qualified name if that is ambiguous. */
export function titlesOf(queues: readonly FoundQueue[]): (queue: FoundQueue) => string {
  const byName = Map.groupBy(queues, ({ name }) => name);
  return ({ name, qualifiedName }) => shown(byName.get(name)?.length === 1 ? name : qualifiedName);
}

/** A table of the queues, followed by a line for each that has a problem. */
export function queuesText(queues: readonly QueueSummary[]): string {
  const titleOf = titlesOf(queues);
  const titles = [
    'QUEUE',
    ...states.map((state) => state.toUpperCase()),
    'WORKERS',
    'PAUSED',
    'HEAD CREATED',
  ];
  const rows = queues.map((queue) => {
    const { counts, workers, isPaused, headCreatedAt } = queue;
    if (counts === null) return [titleOf(queue), ...titles.slice(1).map(() => '?')];
    const numbers = [...states.map((state) => counts[state]), workers].map(String);
    return [titleOf(queue), ...numbers, isPaused ? 'yes' : 'no', optionalTime(headCreatedAt)];
  });
  const problems = queues.flatMap((queue) =>
    queue.problem === null ? [] : `${titleOf(queue)}: ${shown(queue.problem)}\n`,
  );
  return formatTable(titles, rows, 1) + (problems.length === 0 ? '' : `\n${problems.join('')}`);
}

export function detailsText({
  counts,
  schedulerCount,
  schedulers,
  active,
  failures,
}: QueueSummary & QueueDetails): string {
  const section = (heading: string, total: number, titles: string[], rows: string[][]): string => {
    if (rows.length === 0) return '';
    const part = total > rows.length ? ` (${rows.length} of ${total}; --limit shows more)` : '';
    return `\n${heading}${part}:\n${formatTable(
      titles,
      rows.map((cells) => cells.map(shown)),
    )}`;
  };
  return [
    section(
      'schedulers',
      schedulerCount,
      ['ID', 'NEXT DUE', 'ITS JOB'],
      schedulers.map(({ id, nextDueAt, jobState }) => [id, optionalTime(nextDueAt), jobState]),
    ),
    section(
      'active jobs',
      counts?.active ?? 0,
      ['ID', 'STARTED', 'DEADLINE', 'PROCESSED BY'],
      active.map(({ id, startedAt, deadline, processedBy }) => [
        id,
        optionalTime(startedAt),
        optionalTime(deadline),
        processedBy ?? '',
      ]),
    ),
    section(
      'latest failures',
      counts?.failed ?? 0,
      ['ID', 'FAILED', 'REASON'],
      failures.map(({ id, failedAt, reason }) => [id, optionalTime(failedAt), brief(reason ?? '')]),
    ),
  ].join('');
}

function optionalTime(time: Date | null): string {
  return time === null ? '' : timeText(time);
}

function brief(reason: string): string {
  return reason.length <= reasonMaxLength ? reason : `${reason.slice(0, reasonMaxLength).toWellFormed()}...`;
}
