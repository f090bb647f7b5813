import { isQueueKey } from '@quorate/adapters/queues';
import { QuorateError, type QuorateErrorCode } from '@quorate/client';
import { type Cluster, hasCode, type Undo, UndoError } from '@quorate/client/undo';
import { CliError } from '../cli-error.ts';
import { confirm } from '../confirm.ts';
import { exitCodeOf } from '../exit-code.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { counted } from '../format/units.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation } from '../invocation.ts';
import { write } from '../output.ts';
import { prepareUndo, progressOn } from './preview.ts';
import { originOf, toRequest, type UndoCommand, type UndoOptions } from './undo-options.ts';
import { conflictsText, keyToJson, previewText, previewToJson, queuesNote, toCliError } from './undo-text.ts';
import { discard, journalOf, warnOfUnfinished } from './unfinished.ts';

type Status = 'dry-run' | 'nothing-to-do' | 'done' | 'failed';

const hints: Partial<Record<QuorateErrorCode, string>> = {
  'permission-denied': 'The user must be allowed to write the keys, and all other keys of their leases.',
  'quota-exceeded':
    'Raise the limits with "quorate quota set". An undo may add keys before it deletes others, so it can need more room than its result.',
};

export async function runUndo(prefix: Uint8Array, options: UndoOptions, cli: Invocation): Promise<void> {
  const asked = toRequest(prefix, options);
  await cli.request(options, async (client, call) => {
    const clusterId = await clusterIdOf({ client, call });
    const request = { ...asked, origin: originOf(options, clusterId), clusterId, options };
    const journal = journalOf(request, cli.context);
    try {
      if (options.discard === true) return await discard(journal, request, cli.context);
      await using undo = await prepareUndo(client, journal, request, cli).catch(async (error: unknown) => {
        // A plan may have what the cluster has compacted.
        if (!(error instanceof UndoError)) await warnOfUnfinished(journal, request, undefined, cli.context);
        throw error;
      });
      await warnOfUnfinished(journal, request, undo.kept?.path, cli.context);
      await confirmAndApply(undo, request, cli);
      failIfIncomplete(undo, request);
    } catch (error) {
      throw error instanceof UndoError ? toCliError(error) : error;
    }
  });
}

/** A script must not take the undo for complete if it has left out keys that may not have expired. */
function failIfIncomplete({ preview: { difference, past } }: Undo, { options }: UndoCommand): void {
  const unknown = difference.ttls?.unknown ?? 0;
  if (unknown === 0) return;
  const left = `the undo ${options.dryRun === true ? 'would leave' : 'has left'} out ${counted(unknown, 'key')}`;
  throw new CliError(`${left} whose TTL may not have ended`, {
    hint: `At cluster version 4, a TTL is forgotten with its key. Run it with --to ${past.revision} and either --backup-url, which has the TTLs, or --ttl or --make-permanent.`,
  });
}

async function clusterIdOf({ client, call }: Cluster): Promise<bigint> {
  const statuses = client.endpoints.map((endpoint) => client.status(endpoint, call));
  const { clusterId } = await Promise.any(statuses).catch((error: unknown) => {
    throw error instanceof AggregateError ? error.errors[0] : error;
  });
  return clusterId;
}

async function confirmAndApply(undo: Undo, request: UndoCommand, cli: Invocation): Promise<void> {
  const { context } = cli;
  const { options } = request;
  const { preview, changes } = undo;
  const changesQueues = await hasQueueKey(undo);
  const asks = options.yes !== true && options.dryRun !== true && changes.count > 0;
  if (options.json !== true || asks) {
    const text = previewText(request, undo) + (changesQueues ? queuesNote : '');
    await write(options.json === true ? context.stderr : context.stdout, text);
  }
  if (undo.kept !== null && undo.kept.progress.position > 0) {
    context.stderr.write(
      `warning: the keys that the earlier run wrote are not compared again. Afterwards, --to ${preview.past.revision} --dry-run shows what still differs\n`,
    );
  }
  const finish = (status: Status, text: string): Promise<void> =>
    cli.print(options, { status, ...previewToJson(preview), changesQueues, ...resultToJson(undo) }, text);
  if (changes.count === 0) {
    // This removes the plans that are complete, or taken back.
    if (options.dryRun !== true) await undo.write(true);
    const { skip, leased } = preview.difference.counts;
    const unchanged = leased > 0 ? 'nothing was changed' : 'nothing to change';
    const text = skip > 0 ? 'nothing was brought back: add --ttl or --make-permanent' : unchanged;
    return await finish('nothing-to-do', `${text}\n`);
  }
  if (options.dryRun === true) return await finish('dry-run', 'dry run: nothing was changed\n');
  if (asks && (!(await confirm(context)) || context.signal?.aborted === true)) {
    throw new CliError('nothing was changed');
  }
  const problem = await apply(undo, request, cli);
  if (problem === null) return await finish('done', doneText(undo, request));
  await finish('failed', '');
  throw problem;
}

async function hasQueueKey({ changes }: Undo): Promise<boolean> {
  for await (const { key } of changes) if (isQueueKey(Buffer.from(key).toString())) return true;
  return false;
}

/** Resolves to the error if not everything was written. */
async function apply(undo: Undo, request: UndoCommand, { context }: Invocation): Promise<CliError | null> {
  using interruption = new Interruption(context);
  using line = new ProgressLine(context.stderr, interruption.signal);
  const { writer } = undo;
  try {
    if (await undo.write(request.options.skipChanged === true, progressOn(line))) return null;
  } catch (cause) {
    const state = stateText(undo, request, cause);
    if (cause instanceof UndoError) {
      const { message, hint } = toCliError(cause);
      return new CliError(message, { hint: `${hint} ${state}`, cause });
    }
    if (interruption.signal.aborted) return new CliError('interrupted', { hint: state, cause });
    if (!(cause instanceof QuorateError)) throw cause;
    const hint = hints[cause.code] ?? cause.hint;
    return new CliError(cause.message, {
      exitCode: exitCodeOf(cause),
      hint: `${hint ?? ''} ${state}`.trim(),
      cause,
    });
  }
  return new CliError(conflictsText(writer.conflicts, writer.conflictCount), {
    hint: `${stateText(undo, request, null)} ${undo.kept === null ? '--skip-changed' : 'The next run'} leaves such keys and writes the others.`,
  });
}

/** Names the revision, because a time such as `10m ago` is another one in the second run. */
function stateText(undo: Undo, request: UndoCommand, cause: unknown): string {
  const isUncertain = cause instanceof QuorateError && cause.outcome === 'unknown';
  const { writer, preview, kept, changes } = undo;
  const again = `Run it again with --to ${preview.past.revision}`;
  const rest = kept === null ? '' : ` The old values are kept in ${kept.path}.`;
  if (writer.revisions === null && !isUncertain && !undo.isResumed)
    return `Nothing was changed. ${again}.${rest}`;
  const part = `${isUncertain ? 'At least ' : ''}${writer.written} of ${counted(changes.count, 'key')}`;
  // A full store compacts the history that taking the keys back would need.
  const back = hasCode(cause, 'database-full')
    ? ''
    : `, or ${backText(undo.startRevision, request)} to take them back`;
  return `${part} were written. ${again} to complete it${back}.${rest}`;
}

/** The revision is this cluster's, also if the undo has read another one's past. */
function backText(revision: number, { origin }: UndoCommand): string {
  return `with --to ${revision}${origin === '' ? '' : ' and without --cluster, --chain or --snapshot'}`;
}

function undoRevisionOf({ isResumed, startRevision, writer: { revisions } }: Undo): number {
  return isResumed || revisions === null ? startRevision : revisions.first - 1;
}

function doneText(undo: Undo, request: UndoCommand): string {
  const { written, transactions, revisions, expired, conflicts, conflictCount } = undo.writer;
  const skipped =
    (expired === 0 ? '' : `expired since the preview: ${counted(expired, 'key')}\n`) +
    (conflictCount === 0 ? '' : `left as they are: ${conflictsText(conflicts, conflictCount)}\n`);
  if (revisions === null) return `${skipped}nothing was changed\n`;
  const how =
    transactions === 1
      ? `in one transaction, revision ${revisions.last}`
      : `in ${transactions} transactions, revisions ${revisions.first} to ${revisions.last}`;
  return `${skipped}${counted(written, 'key')} put back ${how}\nto undo this undo, run it ${backText(undoRevisionOf(undo), request)}\n`;
}

function resultToJson(undo: Undo) {
  const { written, expired, transactions, revisions, conflicts, conflictCount } = undo.writer;
  return {
    resumed: undo.isResumed,
    planFile: undo.kept?.path ?? null,
    atomic: undo.isAtomic && transactions <= 1,
    written,
    expired,
    transactions,
    revision: revisions?.last ?? null,
    undoRevision: revisions === null && !undo.isResumed ? null : undoRevisionOf(undo),
    conflictCount,
    conflicts: conflicts.map(({ key, reason }) => ({ ...keyToJson(key), reason })),
  };
}
