import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { Notice } from '../../../components/notice.tsx';
import { type Column, Table } from '../../../components/table.tsx';
import { counted, formatBytes } from '../../../components/units.ts';
import { durationText } from '../time-left.ts';
import { readSessions, type WriteSession } from './session-api.ts';

const intervalMs = 5_000;
const limit = 200;

const columns: readonly Column<WriteSession>[] = [
  { title: 'Session', cell: ({ id }) => <code>{id}</code> },
  {
    title: 'Last write',
    // The cluster measures this in steps.
    cell: ({ unusedMs }) => (unusedMs === 0 ? 'just now' : `${durationText(unusedMs)} ago`),
  },
  { title: 'Ends in', cell: ({ idleMs, unusedMs }) => durationText(idleMs - unusedMs), isNumber: true },
  { title: 'Answers kept', cell: ({ answers }) => answers.toLocaleString('en'), isNumber: true },
  { title: 'Their data', cell: ({ answerBytes }) => formatBytes(answerBytes), isNumber: true },
];

/** The sessions in which retried writes take effect once. */
export function SessionsView({ api }: { readonly api: Api }) {
  const { value, error } = usePolled(async (signal) => readSessions(api, limit, signal), intervalMs);
  return (
    <>
      <Notice title="Cannot read the sessions" error={error} />
      {value !== null && (
        <>
          <p class="muted">
            {counted(value.total, 'session')}. In a session, a write that a client repeats takes effect once.
            A session ends when it is not used.
            {value.total > value.sessions.length &&
              ` The ${value.sessions.length} that were used last are shown.`}
          </p>
          <Table
            caption="Sessions"
            columns={columns}
            rows={value.sessions}
            keyOf={({ id }) => id}
            empty="No client has a session."
          />
        </>
      )}
    </>
  );
}
