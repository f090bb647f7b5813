import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { UndoJournal } from '@quorate/client/undo';
import { NodeFileSystem } from '@quorate/storage/node';
import { CliError, usageError } from '../cli-error.ts';
import { confirm } from '../confirm.ts';
import type { Context } from '../context.ts';
import { defaultStateDirectory } from './state-directory.ts';
import type { UndoCommand } from './undo-options.ts';

export function journalOf({ options, clusterId }: UndoCommand, context: Context): UndoJournal {
  if (options.stateDir === '') throw usageError('--state-dir is empty');
  const path = resolve(context.directory, options.stateDir ?? defaultStateDirectory(context));
  return new UndoJournal(
    new NodeFileSystem(),
    path,
    clusterId,
    join(tmpdir(), `quorate-undo-${randomUUID()}`),
  );
}

/** Names the unfinished undos that this command does not continue. */
export async function warnOfUnfinished(
  journal: UndoJournal,
  request: UndoCommand,
  resumedPath: string | undefined,
  { stderr }: Context,
): Promise<void> {
  for (const { path, revision, isInScope } of await journal.list(request)) {
    if (path === resumedPath) continue;
    const keys = isInScope ? 'of these keys' : 'with another prefix or source';
    stderr.write(
      `warning: an undo ${keys} to revision ${revision} is unfinished, and kept in ${path}. Rerun its command to complete it, or add --discard to abandon it\n`,
    );
  }
}

/** `--discard`. It does not read the plan, which may be damaged. */
export async function discard(journal: UndoJournal, request: UndoCommand, context: Context): Promise<void> {
  const { to, options } = request;
  await journal.removeDrafts(request);
  const plans = (await journal.list(request)).filter(({ isInScope }) => isInScope);
  const plan = plans.find(({ revision }) => 'revision' in to && revision === to.revision);
  if (plans.length === 0) throw new CliError('no undo of these keys is unfinished');
  if (plan === undefined) {
    throw usageError(
      `name the unfinished undo: ${plans.map(({ revision }) => `--to ${revision}`).join(' or ')}`,
    );
  }
  if (options.yes !== true) {
    context.stderr.write(`${plan.path} may be the only copy of the keys that were not written yet.\n`);
    if (!(await confirm(context))) throw new CliError('nothing was changed');
  }
  await journal.remove(plan.path);
  context.stderr.write(`gave up the undo to revision ${plan.revision}; what it has written stays\n`);
}
