import { maintenanceService } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import { QuorateError, type QuorateErrorCode, restate } from '../quorate-error.ts';
import { withJson } from '../with-json.ts';
import { readStatus } from './cluster.ts';

/** A member that was defragmented, and the size of its database on disk. Writes in the meantime count too. */
export type Defragmentation = {
  readonly endpoint: string;
  readonly memberId: bigint;
  readonly beforeBytes: number;
  readonly afterBytes: number;
};

/** A member copies all its data, and slowly, so the client's usual timeout would be too short. */
const defaultTimeoutMs = 60 * 60 * 1000;

const hints: Partial<Record<QuorateErrorCode, string>> = {
  'failed-precondition': 'The member needs free disk space for a copy of its data. Its log has the details.',
  'permission-denied': 'Only a user with the role root may defragment.',
  learner: 'Promote the learner first, or replace it: a new member has no free space in its files.',
  'unknown-outcome':
    'The member may still be copying its data. It is safe to ask again, with a longer timeout.',
};

/** Defragments the members at `routes` in turn. Begins only if all of them answer. */
export async function defragmentMembers(
  caller: Caller,
  routes: readonly Route[],
  options: CallOptions,
): Promise<readonly Defragmentation[]> {
  const found = await Promise.all(
    routes.map(async (to) => ({ to, status: await readStatus(caller, to, options) })),
  );
  const members = [...new Map(found.map((each) => [each.status.memberId, each])).values()]
    // A learner refuses the call, which must not keep the other members from their turn.
    .filter(({ status }) => routes.length === 1 || !status.isLearner)
    // etcd serves nothing while it defragments, so its leader comes last.
    .toSorted((a, b) => Number(a.status.isLeader) - Number(b.status.isLeader));
  const method = maintenanceService.methods.defragment;
  const slow = { ...options, timeoutMs: options.timeoutMs ?? defaultTimeoutMs };
  const done: Defragmentation[] = [];
  for (const { to, status } of members) {
    await caller.call({ method, request: {}, kind: 'write', to }, slow).catch((error: unknown) => {
      if (!(error instanceof QuorateError) || hints[error.code] === undefined) throw error;
      throw Object.assign(restate(error, error.message), { hint: hints[error.code] });
    });
    const { endpoint, memberId, databaseBytes: afterBytes } = await readStatus(caller, to, options);
    done.push(withJson({ endpoint, memberId, beforeBytes: status.databaseBytes, afterBytes }));
  }
  return done;
}
