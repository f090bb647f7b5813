import {
  type ClientFacts,
  failureTable,
  groupTable,
  missingClients,
  type TextTable,
} from '@quorate/admin/clients';
import type { Api } from '../../api/api.ts';
import { method } from '../../api/method.ts';
import { usePolled } from '../../api/use-polled.ts';
import { CommandBlock } from '../../components/command-block.tsx';
import { Notice } from '../../components/notice.tsx';
import { Table } from '../../components/table.tsx';

type Json<Texts extends string, Numbers extends string = never> = Partial<
  Record<Texts, string> & Record<Numbers, number>
>;
type JsonGroup = Json<'user' | 'host', 'connections' | 'closed_connections' | 'watches' | 'refused'> &
  Json<never, 'requests_per_second' | 'written_bytes_per_second'> & {
    readonly certificates?: readonly { readonly name?: string; readonly is_from_old_secret?: boolean }[];
  };
type JsonReport = {
  readonly members?: readonly Json<'name' | 'problem'>[];
  readonly groups?: readonly JsonGroup[];
  readonly is_partial?: boolean;
  readonly failures?: readonly Json<'host' | 'reason', 'times' | 'last_ago_ms'>[];
};

const clientsReport = method<object, JsonReport>('quorate/reports/clients');
const intervalMs = 5_000;

/** Who is connected, and who could not connect. Only root may read it. */
export function ClientTables({ api }: { readonly api: Api }) {
  const read = async (signal: AbortSignal): Promise<ClientFacts> =>
    factsOf(await api.call(clientsReport, {}, signal));
  const { value: facts, error } = usePolled(read, intervalMs);
  return (
    <>
      <h2>Clients</h2>
      <Notice title="Cannot read the clients" error={error} />
      {facts !== null && <Texts caption="Clients" table={groupTable(facts)} numbers={[2, 3, 4, 5, 6]} />}
      {facts !== null && missingClients(facts).map((line) => <p key={line} class="muted" children={line} />)}
      {facts !== null && facts.failures.length > 0 && (
        <>
          <h2>Could not connect in the last 10 minutes</h2>
          <Texts caption="Could not connect" table={failureTable(facts)} numbers={[1]} />
        </>
      )}
      <CommandBlock command="quorate clients" />
    </>
  );
}

type TextsProps = {
  readonly caption: string;
  readonly table: TextTable;
  readonly numbers: readonly number[];
};

function Texts({ caption, table: { headings, rows }, numbers }: TextsProps) {
  const columns = headings.map((title, index) => ({
    title,
    isNumber: numbers.includes(index),
    cell: (row: readonly string[]) => <bdi>{row[index]}</bdi>,
  }));
  return <Table caption={caption} columns={columns} rows={rows} keyOf={(row) => String(rows.indexOf(row))} />;
}

function factsOf({ members = [], groups = [], is_partial = false, failures = [] }: JsonReport): ClientFacts {
  return {
    members: members.map(({ name = '', problem = '' }) => ({ name, problem })),
    groups: groups.map(({ user = '', host = '', connections = 0, watches = 0, refused = 0, ...json }) => ({
      ...{ user, host, connections, watches, refused },
      closedConnections: json.closed_connections ?? 0,
      requestsPerSecond: json.requests_per_second ?? 0,
      writtenBytesPerSecond: json.written_bytes_per_second ?? 0,
      certificates: (json.certificates ?? []).map(
        ({ name = '', is_from_old_secret: isFromOldSecret = false }) => ({ name, isFromOldSecret }),
      ),
    })),
    isPartial: is_partial,
    failures: failures.map(({ host = '', reason = '', times = 0, last_ago_ms: lastAgoMs = 0 }) => ({
      host,
      reason,
      times,
      lastAgoMs,
    })),
  };
}
