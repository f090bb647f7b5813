import type { Timepiece } from '../timepiece.ts';
import type { ProcessRow, ProcessTable } from './process-table.ts';
import type { ProcessTree } from './process-tree.ts';

export type StopOptions = {
  readonly tree: Pick<ProcessTree, 'list'>;
  readonly table: Pick<ProcessTable, 'nowMs' | 'signal'>;
  /** The time between SIGTERM and SIGKILL. */
  readonly graceMs: number;
  /** The command may have got a signal together with this process, as at Ctrl-C, and may be cleaning up already. */
  readonly mayBeCleaningUp: boolean;
  /** The id of the command's own process if this process got SIGINT, which Ctrl-C also sends to all of the tree. */
  readonly interruptedRoot?: number | undefined;
  readonly time: Timepiece;
  readonly tell: (message: string) => void;
};

const pollMs = 50;
/** The pause between listings once the processes have outlasted SIGKILL for as long. */
const slowPollMs = 1_000;
/** A process that is younger than this when the signal arrives may have been started by a trap for that signal. */
const trapMs = 100;
const idsShownMax = 10;

/**
 * Sends SIGTERM to the processes of a tree, and SIGKILL after the grace period. Resolves only when all have ended.
 *
 * What a process starts after its SIGTERM is taken for its cleanup, and is left alone during the grace period while that parent runs.
 * After Ctrl-C, a descendant that handles SIGINT has half of the grace period for that, because SIGTERM would abort its handler.
 */
export async function stopTree(options: StopOptions): Promise<void> {
  const { tree, table, graceMs, interruptedRoot, time, tell } = options;
  const startMs = time.nowMs();
  const oldUntilMs = options.mayBeCleaningUp ? table.nowMs() - trapMs : Number.POSITIVE_INFINITY;
  const never = new AbortController().signal;
  const nameOf = (row: ProcessRow): string => `${row.id}@${row.startMs}`;
  let first: ReadonlySet<string> | null = null;
  let terminated = new Set<string>();
  let killedAtMs: number | null = null;
  let isStuck = false;
  for (;;) {
    let rows = await tree.list();
    // A listing misses a process that starts during it. If its parent ends meanwhile too, the tree seems to be empty.
    if (rows.length === 0) rows = await tree.list();
    if (rows.length === 0) return;
    const waitedMs = time.nowMs() - startMs;
    if (first !== null && waitedMs >= graceMs) {
      for (const { id } of rows) table.signal(id, 'SIGKILL');
      if (killedAtMs === null) tell(`the command has not ended after SIGTERM: killing ${describe(rows)}`);
      killedAtMs ??= waitedMs;
      if (!isStuck && waitedMs - killedAtMs >= slowPollMs) {
        isStuck = true;
        tell(`cannot kill ${describe(rows)}: waiting for the end`);
      }
    } else {
      first ??= new Set(rows.map(nameOf));
      const ids = new Set(rows.map(({ id }) => id));
      terminated = terminated.intersection(new Set(rows.map(nameOf)));
      for (const row of rows) {
        // A young process may also be ordinary work, so its benefit of the doubt ends halfway.
        const isWork = first.has(nameOf(row)) && (row.startMs < oldUntilMs || waitedMs >= graceMs / 2);
        if (terminated.has(nameOf(row)) || (!isWork && ids.has(row.parentId))) continue;
        const isInterrupted = interruptedRoot !== undefined && row.id !== interruptedRoot;
        if (isInterrupted && row.handlesInterrupt !== false && waitedMs < graceMs / 2) continue;
        terminated.add(nameOf(row));
        table.signal(row.id, 'SIGTERM');
        // A stopped process handles no signal until it continues.
        table.signal(row.id, 'SIGCONT');
      }
    }
    await time.pause(isStuck ? slowPollMs : pollMs, never);
  }
}

function describe(rows: readonly ProcessRow[]): string {
  const ids = rows.slice(0, idsShownMax).map(({ id }) => id);
  const rest = rows.length > ids.length ? ` and ${rows.length - ids.length} more` : '';
  return `${rows.length === 1 ? 'process' : 'processes'} ${ids.join(', ')}${rest}`;
}
