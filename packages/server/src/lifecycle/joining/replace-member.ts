import assert from 'node:assert/strict';
import { type Random, ReplicaError } from '@quorate/replica';
import { DataDirectory, type FileSystem, replaceOwner, StorageError } from '@quorate/storage';
import { logSizes } from '../../configuration/log-sizes.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { ServerError } from '../../server-error.ts';
import { bootstrapOrJoin, type BootstrapOrJoinOptions } from './bootstrap-or-join.ts';
import { forgetReplacementRequest, recordReplacementRequest } from './replacement-request.ts';

/** Why a member can never run again with its data. */
export type Loss = {
  readonly kind: 'damaged' | 'data-lost' | 'removed';
  readonly reason: string;
  readonly failure: Error;
};

/** Classifies a failure as a loss of the member's data. Null if replacing the member would not fix the failure. */
export function lossOf(failure: Error): Loss | null {
  const cause = failure instanceof ServerError ? failure.cause : failure;
  if (cause instanceof StorageError && cause.code === 'damaged') {
    return { kind: 'damaged', reason: `${cause.file ?? 'the log'} is damaged: ${cause.reason}`, failure };
  }
  if (!(cause instanceof ReplicaError)) return null;
  const { code: kind, message } = cause;
  if (kind === 'inconsistent-data') return { kind: 'damaged', reason: message, failure };
  if (kind === 'removed') return { kind, reason: 'this member was removed from the cluster', failure };
  return kind === 'data-lost'
    ? { kind, reason: 'this member has run before with other data', failure }
    : null;
}

type ReplaceOptions = Omit<BootstrapOrJoinOptions, 'configuration'> & {
  readonly configuration: ServerConfiguration;
  readonly fileSystem: FileSystem;
  readonly random: Random;
};

/**
 * Replaces the member that owns the data directory with a new member. The old data is untouched until a quorum has
 * committed the old member's removal, because until then that data may be the last copy. Rejects like
 * `bootstrapOrJoin`, or with a StorageError.
 */
export async function replaceMember({ kind, reason, failure }: Loss, options: ReplaceOptions): Promise<void> {
  const { configuration, fileSystem, random, logger } = options;
  const { dataDir: path, name } = configuration;
  logger.warn({}, `${reason}; asking the cluster to take a new member in its place`);
  const owner = await DataDirectory.identityOf(fileSystem, path).catch((error: unknown) => {
    if (error instanceof StorageError && error.code === 'damaged') return null;
    throw error;
  });
  const beforeAdmissionRequest = async (): Promise<void> => recordReplacementRequest(fileSystem, path);
  const joined = await bootstrapOrJoin({ ...options, unusable: { failure, owner }, beforeAdmissionRequest });
  assert(joined !== null, 'a member with data bootstraps no cluster');
  const { segmentMaxBytes } = logSizes(configuration);
  const successor = { ...joined, name };
  const oldData = kind === 'damaged' ? 'quarantine' : 'delete';
  const moved = await replaceOwner({ fileSystem, path, random, segmentMaxBytes, successor, oldData });
  forgetReplacementRequest(path, logger);
  if (kind === 'damaged') logger.warn({}, `the damaged data is kept in ${moved.join(', ')}: check the disk`);
  else logger.info({}, `${reason}: its old data in ${path} was deleted`);
}
