import type { Timepiece } from '../timepiece.ts';
import type { ProcessRow, ProcessTable } from './process-table.ts';
import type { ProcessTree } from './process-tree.ts';

export type StopOptions = {
  readonly tree: Pick<ProcessTree, 'list'>;
  readonly table: Pick<ProcessTable, 'nowMs' | 'signal'>;
  /** The time between SIGTERM and SIGKILL. */
  readonly graceMs: number;
  /** The root's present step gets SIGTERM after this time. Default: after the grace period. */
  readonly stepMs?: number | undefined;
  /** The command may have got a signal together with this process, as at Ctrl-C, and may be cleaning up already. */
  readonly mayBeCleaningUp: boolean;
  /** The id of the command's own process if this process got SIGINT, which Ctrl-C also sends to all of the tree. */
  readonly interruptedRoot?: number | undefined;
  /** The id of the command's own process, which may end its descendants in its own way unless the lock is lost. */
  readonly root?: number | undefined;
  readonly lost?: AbortSignal | undefined;
  readonly time: Timepiece;
  readonly tell: (message: string) => void;
};

const pollMs = 50;
/** The pause between listings once the processes have outlasted SIGKILL for as long. */
const slowPollMs = 1_000;
/** A process that is younger than this when the signal arrives may have been started by a trap for that signal. */
const trapMs = 100;
const idsShownMax = 10;
const never = new AbortController().signal;

/**
 * Stops a command and all that it has started. Resolves only when all have ended.
 *
 * At first only the root gets SIGTERM, so that a script can finish its step. The rest follows when the root has ended, the grace period
 * is over, or the lock is lost. The step follows after `stepMs` already, because a shell runs its trap only when the step has ended.
 */
export async function stopTree(options: StopOptions): Promise<void> {
  const { tree, table, graceMs, stepMs = Number.POSITIVE_INFINITY, lost, time } = options;
  const stepEndMs = table.nowMs() + stepMs;
  const endMs = time.nowMs() + graceMs;
  const oldUntilMs = options.mayBeCleaningUp ? table.nowMs() - trapMs : Number.POSITIVE_INFINITY;
  const isLost = (): boolean => lost?.aborted === true;
  let rows = isLost() ? [] : await tree.list();
  const root = rows.find(({ id }) => id === options.root);
  if (root === undefined) return stopAll(options, oldUntilMs, []);
  const steps = new Set(rows.filter((row) => row !== root).map(nameOf));
  const isRootRunning = (): boolean => rows.some((row) => nameOf(row) === nameOf(root));
  terminate(table, root);
  let stopped: readonly ProcessRow[] | null = null;
  while (isRootRunning() && time.nowMs() < endMs && !isLost()) {
    if (table.nowMs() >= stepEndMs) stopped ??= terminateSteps(options, rows, steps);
    await time.pause(pollMs, never);
    rows = await tree.list();
  }
  const signalled = [root, ...(stopped ?? [])];
  const withRemainingGrace = { ...options, graceMs: endMs - time.nowMs() };
  if (isLost()) return stopAll(withRemainingGrace, Number.POSITIVE_INFINITY, signalled);
  if (signalled.length > 1) return stopAll(options, oldUntilMs, signalled, stepEndMs);
  // A step that was spared still needs its time to clean up, and a shell runs its trap only after that step.
  const hasSparedStep = rows.some((row) => steps.has(nameOf(row)));
  return stopAll(hasSparedStep ? options : withRemainingGrace, oldUntilMs, signalled);
}

/** Sends SIGTERM to the steps and their descendants, and returns them. A handler of Ctrl-C is cleaning up already, and is left alone. */
function terminateSteps(
  { table, interruptedRoot }: StopOptions,
  rows: readonly ProcessRow[],
  steps: ReadonlySet<string>,
): ProcessRow[] {
  const stopped = new Map<number, ProcessRow>();
  for (const row of rows) {
    if (interruptedRoot !== undefined && row.handlesInterrupt !== false) continue;
    if (!steps.has(nameOf(row)) && !stopped.has(row.parentId)) continue;
    stopped.set(row.id, row);
    terminate(table, row);
  }
  return [...stopped.values()];
}

/**
 * Sends SIGTERM to the processes of a tree that are not yet `signalled`, and SIGKILL after the grace period.
 *
 * What a process starts after its SIGTERM is taken for its cleanup, and is left alone during the grace period while that parent runs.
 * After Ctrl-C, a descendant that handles SIGINT has half of the grace period for that, because SIGTERM would abort its handler.
 */
async function stopAll(
  options: StopOptions,
  oldUntilMs: number,
  signalled: readonly ProcessRow[],
  cleanupFromMs: number = Number.POSITIVE_INFINITY,
): Promise<void> {
  const { tree, table, graceMs, interruptedRoot, time, tell } = options;
  const startMs = time.nowMs();
  let first: ReadonlySet<string> | null = null;
  let terminated = new Set(signalled.map(nameOf));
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
      first ??= new Set(rows.filter((row) => row.startMs < cleanupFromMs).map(nameOf));
      const ids = new Set(rows.map(({ id }) => id));
      terminated = terminated.intersection(new Set(rows.map(nameOf)));
      for (const row of rows) {
        // A young process may also be ordinary work, so its benefit of the doubt ends halfway.
        const isWork = first.has(nameOf(row)) && (row.startMs < oldUntilMs || waitedMs >= graceMs / 2);
        if (terminated.has(nameOf(row)) || (!isWork && ids.has(row.parentId))) continue;
        const isInterrupted = interruptedRoot !== undefined && row.id !== interruptedRoot;
        if (isInterrupted && row.handlesInterrupt !== false && waitedMs < graceMs / 2) continue;
        terminated.add(nameOf(row));
        terminate(table, row);
      }
    }
    await time.pause(isStuck ? slowPollMs : pollMs, never);
  }
}

function terminate(table: StopOptions['table'], { id }: ProcessRow): void {
  table.signal(id, 'SIGTERM');
  // A stopped process handles no signal until it continues.
  table.signal(id, 'SIGCONT');
}

function nameOf({ id, startMs }: ProcessRow): string {
  return `${id}@${startMs}`;
}

function describe(rows: readonly ProcessRow[]): string {
  const ids = rows.slice(0, idsShownMax).map(({ id }) => id);
  const rest = rows.length > ids.length ? ` and ${rows.length - ids.length} more` : '';
  return `${rows.length === 1 ? 'process' : 'processes'} ${ids.join(', ')}${rest}`;
}
