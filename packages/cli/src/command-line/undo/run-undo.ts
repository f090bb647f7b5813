import { QuorateError } from '@quorate/client';
import { CliError } from '../cli-error.ts';
import { confirm } from '../confirm.ts';
import { exitCodeOf } from '../exit-code.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { counted } from '../format/units.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation } from '../invocation.ts';
import { write } from '../output.ts';
import { ChangeWriter } from './change-writer.ts';
import { type Cluster, hasCode } from './entries.ts';
import { makePreview, type Preview } from './preview.ts';
import { toRequest, type UndoOptions } from './undo-options.ts';
import { conflictsText, keyToJson, previewText, previewToJson } from './undo-text.ts';

type Status = 'dry-run' | 'nothing-to-do' | 'done' | 'failed';

export async function runUndo(prefix: Uint8Array, options: UndoOptions, cli: Invocation): Promise<void> {
  const { context } = cli;
  const request = toRequest(prefix, options);
  await cli.request(options, async (client, call) => {
    const preview = await makePreview(client, request, cli);
    await using changes = preview.changes;
    const writer = new ChangeWriter({ client, call }, changes);
    const isAtomic = await writer.fitsOneTransaction();
    const asks = options.yes !== true && options.dryRun !== true && changes.count > 0;
    if (options.json !== true || asks) {
      await write(options.json === true ? context.stderr : context.stdout, previewText(preview, isAtomic));
    }
    const finish = (status: Status, text: string): Promise<void> =>
      cli.print(options, { status, ...previewToJson(preview), ...resultToJson(writer, isAtomic) }, text);
    if (changes.count === 0) {
      const hasSkipped = preview.difference.counts.skip > 0;
      const text = hasSkipped
        ? 'nothing was brought back: add --ttl or --make-permanent'
        : 'nothing to change';
      return await finish('nothing-to-do', `${text}\n`);
    }
    if (options.dryRun === true) return await finish('dry-run', 'dry run: nothing was changed\n');
    if (asks && (!(await confirm(context)) || context.signal?.aborted === true)) {
      throw new CliError('nothing was changed');
    }
    const problem = await apply({ client, call }, writer, { preview, isAtomic, options }, cli);
    if (problem === null) return await finish('done', doneText(writer));
    await finish('failed', '');
    throw problem;
  });
}

type Plan = { readonly preview: Preview; readonly isAtomic: boolean; readonly options: UndoOptions };

/** Resolves to the error if not everything was written. */
async function apply(
  { client, call }: Cluster,
  writer: ChangeWriter,
  { preview, isAtomic, options }: Plan,
  { context }: Invocation,
): Promise<CliError | null> {
  using interruption = new Interruption(context);
  using line = new ProgressLine(context.stderr, interruption.signal);
  const { count } = preview.changes;
  const progress = (verb: string) => (keys: number) => {
    if (keys < count) line.update(keys / count, `${verb} ${keys} of ${count} keys`);
  };
  const skips = options.skipChanged === true;
  try {
    // A conflict that exists already should not stop the undo halfway.
    if (!isAtomic && !skips) {
      const { revision } = await client.rangePage({ prefix: preview.prefix }, { ...call, countOnly: true });
      if (revision !== preview.presentRevision || preview.difference.leases.kept > 0) {
        await writer.check(progress('checked'));
      }
    }
    if (writer.conflictCount === 0) await writer.write(skips, progress('wrote'));
  } catch (cause) {
    const state = stateText(writer, preview, cause instanceof QuorateError && cause.outcome === 'unknown');
    if (interruption.signal.aborted) return new CliError('interrupted', { hint: state, cause });
    if (!(cause instanceof QuorateError)) throw cause;
    const hint = hasCode(cause, 'permission-denied')
      ? 'The user must be allowed to write the keys.'
      : cause.hint;
    return new CliError(cause.message, {
      exitCode: exitCodeOf(cause),
      hint: `${hint ?? ''} ${state}`.trim(),
      cause,
    });
  }
  if (writer.conflictCount === 0 || skips) return null;
  return new CliError(conflictsText(writer.conflicts, writer.conflictCount), {
    hint: `${stateText(writer, preview, false)} --skip-changed leaves such keys and writes the others.`,
  });
}

/** Names the revision, because a time such as `10m ago` is another one in the second run. */
function stateText({ written, revisions }: ChangeWriter, preview: Preview, isUncertain: boolean): string {
  const again = `Run it again with --to ${preview.past.revision}`;
  if (revisions === null && !isUncertain) return `Nothing was changed. ${again}.`;
  const part = `${isUncertain ? 'At least ' : ''}${written} of ${counted(preview.changes.count, 'key')}`;
  const back = revisions === null ? preview.presentRevision : revisions.first - 1;
  return `${part} were written. ${again} to complete it, or with --to ${back} to take them back.`;
}

function doneText({ written, transactions, revisions, conflicts, conflictCount }: ChangeWriter): string {
  const skipped = conflictCount === 0 ? '' : `left as they are: ${conflictsText(conflicts, conflictCount)}\n`;
  if (revisions === null) return `${skipped}nothing was changed\n`;
  const how =
    transactions === 1
      ? `in one transaction, revision ${revisions.last}`
      : `in ${transactions} transactions, revisions ${revisions.first} to ${revisions.last}`;
  return `${skipped}${counted(written, 'key')} put back ${how}\nto undo this undo, run it with --to ${revisions.first - 1}\n`;
}

function resultToJson(writer: ChangeWriter, isAtomic: boolean) {
  const { written, transactions, revisions, conflicts, conflictCount } = writer;
  return {
    atomic: isAtomic && transactions <= 1,
    written,
    transactions,
    revision: revisions?.last ?? null,
    undoRevision: revisions === null ? null : revisions.first - 1,
    conflictCount,
    conflicts: conflicts.map(({ key, reason }) => ({ ...keyToJson(key), reason })),
  };
}
