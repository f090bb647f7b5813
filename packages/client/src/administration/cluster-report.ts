import { type ClusterReport, reportsService } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { Bytes } from '../bytes.ts';
import { KeyHistory, type VersionsOptions } from '../keys/versions.ts';
import type { RevisionTimes } from './revision-times.ts';

/** Names the method that returns a client's Caller. It is a symbol, so that it is neither traced nor overridden by a subclass. */
export const getCaller: unique symbol = Symbol('getCaller');

/** A QuorateClient. */
export type CallerOwner = {
  /** @internal */
  [getCaller](): Caller;
};

/**
 * Asks any member to collect every member's state and latest `samples`. etcd and Quorate 0.1 reject the call with
 * `unimplemented`.
 */
export async function readClusterReport(
  client: CallerOwner,
  options: CallOptions,
  samples = 0,
): Promise<ClusterReport> {
  return client[getCaller]().read(reportsService.methods.cluster, { samples }, options);
}

/** Like `client.versions`, but the generator also returns why it has ended. */
export function readKeyHistory(
  client: CallerOwner,
  key: Bytes,
  options: VersionsOptions,
): ReturnType<KeyHistory['read']> {
  return new KeyHistory(client[getCaller](), key, options).read();
}

/** The spans of `client.revisionTimes`, from the member that serves the client's reads. */
export async function readRevisionSpans(
  client: CallerOwner,
  options: CallOptions,
): Promise<RevisionTimes['spans']> {
  return (await client[getCaller]().read(reportsService.methods.revisionTimes, {}, options)).spans;
}
