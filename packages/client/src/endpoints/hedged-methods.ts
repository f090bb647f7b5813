import {
  authService,
  clusterService,
  expiringService,
  kvService,
  leaseService,
  operationsService,
  sessionsService,
  WireError,
} from '@quorate/protocol';
import type { Connection } from '../transport/connection.ts';
import { askOnce } from '../transport/ask-once.ts';
import type { Sendable } from './sendable.ts';

const { range, put, deleteRange, txn } = kvService.methods;
const { leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive } = leaseService.methods;
const { open, close } = sessionsService.methods;

/** The methods that a healthy member answers soon. Others, such as a compaction, may rightly take long. */
export const promptMethods: ReadonlySet<string> = new Set(
  [
    range,
    put,
    deleteRange,
    txn,
    operationsService.methods.execute,
    expiringService.methods.put,
    leaseGrant,
    leaseRevoke,
    leaseKeepAlive,
    leaseTimeToLive,
    open,
    authService.methods.authenticate,
    clusterService.methods.memberList,
  ].map(({ path }) => path),
);

const discardTimeoutMs = 1_000;

/**
 * Each hedged copy of a request for a client session, or for a lease without a given id, creates a new one. Closes the
 * session or revokes the lease in an answer that lost the race. If that fails, the spare expires.
 */
export async function discardSpare(
  { path, kind }: Sendable,
  answer: Uint8Array,
  connection: Connection,
): Promise<void> {
  try {
    if (path === open.path) {
      await askOnce(connection, close, { session: open.response.decode(answer).session }, discardTimeoutMs);
    } else if (path === leaseGrant.path && kind === 'read') {
      await askOnce(connection, leaseRevoke, { ID: leaseGrant.response.decode(answer).ID }, discardTimeoutMs);
    }
  } catch (error) {
    // Ordinary calls to this endpoint report a malformed answer.
    if (!(error instanceof WireError)) throw error;
  }
}
