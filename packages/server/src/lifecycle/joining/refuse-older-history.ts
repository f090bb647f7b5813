import { type BackupOption, type BootstrapGuard, defaultStartLimits } from '@quorate/replica';
import type { Identity } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { ServerError } from '../../server-error.ts';

type Options = {
  /** Undefined if the member has no backup. */
  readonly bootstrapGuard?: BootstrapGuard | undefined;
  readonly directoryHost?: { readonly hasSearchedBackup: boolean } | undefined;
  readonly signal: AbortSignal | undefined;
};

export function backupOptionsOf({
  continuousBackup,
  backupDir,
}: ServerConfiguration): readonly BackupOption[] {
  return [
    ...(continuousBackup === undefined ? [] : (['backup-url'] as const)),
    ...(backupDir === null ? [] : (['backup-dir'] as const)),
  ];
}

/**
 * Rejects with `backup-exists` if the directory was created without a backup that the member has now, and that backup
 * has an older history of the cluster. Rejects with `start-cancelled` if the signal is aborted.
 */
export async function refuseOlderHistory(
  identity: Identity,
  { bootstrapGuard, directoryHost, signal }: Options,
): Promise<void> {
  // A process of a shared directory does not wait for a second time, because other processes wait for its start.
  const hasWaited = directoryHost?.hasSearchedBackup === true;
  const limits = { ...defaultStartLimits, ...(hasWaited && { backupTimeoutMs: 0 }) };
  const refusal = (await bootstrapGuard?.searchOlderHistory(identity, limits, signal)) ?? null;
  if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
  if (refusal !== null) throw new ServerError('backup-exists', refusal);
}
