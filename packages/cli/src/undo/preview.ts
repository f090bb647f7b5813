import { hasCode, type OnProgress, Undo, type UndoJournal } from '@quorate/client/undo';
import type { QuorateClient } from '@quorate/client';
import { CliError } from '../cli-error.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation } from '../invocation.ts';
import { freePassedDataEarly } from '../serve/heap-tuning.ts';
import { TargetStates } from './target-states.ts';
import type { UndoCommand } from './undo-options.ts';

/** Finds out what the undo would do. The caller disposes of the result. */
export async function prepareUndo(
  client: QuorateClient,
  journal: UndoJournal,
  request: UndoCommand,
  cli: Invocation,
): Promise<Undo> {
  freePassedDataEarly();
  // Ctrl-C must not leave a backup behind that was restored into a scratch store.
  using interruption = new Interruption(cli.context);
  const { signal } = interruption;
  using line = new ProgressLine(cli.context.stderr, signal);
  const cluster = { client, call: { signal } };
  await using pasts = new TargetStates(cluster, request, cli, line);
  try {
    return await Undo.prepare(cluster, journal, request, pasts, progressOn(line));
  } catch (cause) {
    if (signal.aborted) throw new CliError('interrupted; nothing was changed', { cause });
    if (!hasCode(cause, 'compacted')) throw cause;
    const hint = 'Nothing was changed. Keep more history with --auto-compaction-retention, and try again.';
    throw new CliError('the cluster compacts its history faster than the keys can be read', { hint, cause });
  }
}

export function progressOn(line: ProgressLine): OnProgress {
  return (step, keys, total) => {
    // After the last write there is nothing left to interrupt.
    if (step !== 'wrote' || keys < total) line.update(keys / total, `${step} ${keys} of ${total} keys`);
  };
}
