import { describeMachine } from '@quorate/bench';
import { backlogStates, emptyWork, MeasuredQueue } from './bullmq/measured-queue.ts';
import { clusterSettings, parseQueueOptions, type QueueOptions, queueUsage } from './bullmq/queue-options.ts';
import { type QueueRow, queueRows } from './bullmq/queue-rows.ts';
import { thisCheckout } from './comparison/built-quorate.ts';
import { reportFailure, withBareRun } from './comparison/command.ts';
import type { Run } from './comparison/deployment.ts';
import { compare } from './comparison/figures.ts';
import { installLibraries } from './peers/clients/libraries.ts';
import { formatPeerTable, mediansOf, type PeerResult } from './peers/peer-report.ts';
import type { Values } from './peers/peer-rows.ts';
import { measureRound } from './peers/peer-run.ts';
import type { Contender } from './peers/servers/contender.ts';
import { preparePostgres } from './peers/servers/postgres-servers.ts';
import { prepareQuorate } from './peers/servers/quorate-servers.ts';
import { prepareValkey } from './peers/servers/valkey-servers.ts';
import { Progress } from './progress.ts';

type Table = { readonly systems: readonly string[]; readonly rows: readonly PeerResult[] };
/** `fill` prepares the queue of the first column. */
type TablePlan = {
  readonly columns: readonly Contender[];
  readonly rows: readonly QueueRow[];
  fill?(queue: MeasuredQueue): Promise<void>;
};

const preparers = { valkey: prepareValkey, postgres: preparePostgres };
const progress = new Progress(process.stderr);

/** Finds, builds and installs all that the run needs. */
async function planTables(run: Run, { only, peers, backlog }: QueueOptions): Promise<TablePlan[]> {
  const rowsOf = (table: QueueRow['table']): QueueRow[] =>
    queueRows.filter((row) => row.table === table && only.includes(row.name));
  const others = rowsOf('peers').length === 0 ? [] : peers.map((name) => preparers[name](run));
  await installLibraries(run.signal);
  const quorate = await prepareQuorate(run, thisCheckout);
  const plans: TablePlan[] = [
    { columns: [quorate, ...others], rows: rowsOf('peers') },
    { columns: [quorate], rows: rowsOf('alone') },
    ...backlogStates.map((state) => ({
      columns: [{ ...quorate, name: `Quorate, ${backlog.toLocaleString('en')} ${state}` }, quorate],
      rows: rowsOf('backlog').map((row) => ({ ...row, name: `backlog-${state}`, title: '1 x 25' })),
      fill: (queue: MeasuredQueue) => queue.fillBacklog(state, backlog),
    })),
  ];
  return plans.filter(({ rows }) => rows.length > 0);
}

/** Each column gets a new cluster and new processes. */
async function measureTable(run: Run, options: QueueOptions, plan: TablePlan): Promise<Table> {
  await using stack = new AsyncDisposableStack();
  stack.defer(() => progress.clear());
  const workers = Math.max(...plan.rows.map((row) => row.workers));
  const queues: MeasuredQueue[] = [];
  for (const column of plan.columns) {
    progress.show(`preparing ${column.name}`);
    const queue = await MeasuredQueue.open(column, workers, stack, run.signal);
    if (queues.length === 0) await plan.fill?.(queue);
    queues.push(queue);
  }
  const rows: PeerResult[] = [];
  for (const row of plan.rows) {
    const { name, title } = row;
    const measure = async (queue: MeasuredQueue): Promise<Values> => {
      if (plan.fill === undefined) await queue.renew(row.work ?? emptyWork);
      return row.measure(queue, options.jobs ?? row.jobs);
    };
    const rounds: Values[][] = [];
    for (let round = 0; round <= options.rounds; round += 1)
      rounds.push(await measureRound(run, round, { name, measure }, queues));
    rows.push({ name, title, isCheck: false, rounds: rounds.slice(1) });
  }
  return { systems: queues.map(({ name }) => name), rows };
}

/** The medians, each with the first column's divided by it. */
function figuresOf(row: PeerResult): object[] {
  return mediansOf(row).map(({ unit, values }) => {
    const ratios = values.map((value) => compare(unit, [[values[0] ?? null, value]]).ratio);
    return { unit, values, ratios };
  });
}

async function compareBackends(run: Run, options: QueueOptions): Promise<void> {
  if (process.platform !== 'linux') throw new Error('it needs Linux, because CPU times come from /proc');
  const machine = describeMachine();
  const plans = await planTables(run, options);
  if (options.json) {
    const tables: object[] = [];
    for (const plan of plans) {
      const { systems, rows } = await measureTable(run, options, plan);
      tables.push({ systems, rows: rows.map((row) => ({ ...row, figures: figuresOf(row) })) });
    }
    console.log(JSON.stringify({ machine, options, tables }, null, 2));
    return;
  }
  console.log(`${machine.cores} x ${machine.cpu}, Node.js ${machine.node}. All processes run on this machine, without TLS.
Members of each system: ${options.members}. Rounds, of which the tables show the median: ${options.rounds}.
In parentheses is the first column's figure divided by that of the column.`);
  for (const plan of plans) {
    const { systems, rows } = await measureTable(run, options, plan);
    console.log(`\n${formatPeerTable(systems, rows)}`);
  }
}

try {
  const options = parseQueueOptions(process.argv.slice(2));
  if (options === null) console.log(queueUsage);
  else await withBareRun(clusterSettings(options), (run) => compareBackends(run, options));
} catch (error) {
  reportFailure('bench bullmq', error);
}
