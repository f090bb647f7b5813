import {
  AlarmType,
  type Author,
  type Command,
  quotasVersion,
  type RequestOp,
  type SessionStamp,
  type TxnRequest,
} from '@quorate/protocol';
import { bcryptCostOf, bcryptVersion } from './bcrypt-format.ts';
import { wallClockLeasesVersion } from './wall-time-commands.ts';
import {
  type ExtensionOperation,
  extensionOperationsOf,
  extensionOperationsVersion,
} from './extension-operations.ts';
import { thisMember } from './this-member.ts';

type CommandBody = NonNullable<Command['body']>;

/**
 * The cluster version says which commands the log may have. docs/operating/upgrades.md lists the versions. This is
 * the highest one that this release understands.
 */
export const clusterVersionMax = 8;

/**
 * The first version that a `raiseVersion` command sets. Older releases do not announce a version, so their cluster
 * version is inferred from the features that the state uses. From this version on, the cluster version is also the
 * format version of the data.
 */
export const firstRaisedVersion = 3;

/** The cluster version from which on a timeline has an id. */
export const historyIdVersion = 5;

/** The cluster version from which on a write can name its predecessors, and a put with a TTL can keep the value. */
const checkedOrderVersion = 5;

/** The cluster version from which on a transaction can take a turn, and compare the number of keys in a range. */
const turnsVersion = 5;

/** The cluster version from which on a commit can reserve a turn for its client's next transaction. */
const reservedTurnsVersion = 6;

/** The cluster version from which on each kind of command may be proposed. */
export const versionOfKind: Readonly<Record<CommandBody['$case'], number>> = {
  put: 1,
  deleteRange: 1,
  txn: 1,
  compaction: 1,
  publishMember: 1,
  leaseGrant: 1,
  leaseRevoke: 1,
  leaseCheckpoint: 1,
  putWithTtl: 1,
  alarm: 1,
  openSession: 2,
  closeSession: 2,
  advanceSessionClock: 2,
  writeBatch: 2,
  authChange: 2,
  putMany: 2,
  raiseVersion: firstRaisedVersion,
  expireLeases: 3,
  switchNilext: 3,
  markTimes: 4,
  startTerm: 6,
  reportStale: 6,
  quotaChange: quotasVersion,
};

const noTransactions: readonly TxnRequest[] = [];

/** What the version of a command depends on besides its body. */
export type CommandEnvelope = {
  readonly session?: SessionStamp | null | undefined;
  readonly author?: Author | null | undefined;
  readonly dateMs?: number | undefined;
};

/**
 * The lowest cluster version whose members all execute the command alike. An older release stops at an unknown kind of
 * command. It skips an unknown field, and would then diverge from the other members. `thisMember` needs no version,
 * because it means nothing without users.
 */
export function versionOfCommand(body: CommandBody, { session, author, dateMs }: CommandEnvelope): number {
  if (body.$case === 'alarm' && body.alarm.alarm === AlarmType.STALE) return versionOfKind.reportStale;
  const transactions = transactionsOf(body);
  if (transactions.some(({ reserveLevel }) => reserveLevel !== undefined)) return quotasVersion;
  if (transactions.some(({ turn }) => turn?.nextId !== undefined)) return reservedTurnsVersion;
  const extensions = extensionOperationsOf(body);
  if (namesPredecessors(body, session) || extensions.some(keepsValue)) return checkedOrderVersion;
  if (transactions.some(hasTurnOrCount)) return turnsVersion;
  const isForKeys = body.$case === 'leaseGrant' && body.leaseGrant.forKeys !== undefined;
  if (dateMs !== undefined || isForKeys) return wallClockLeasesVersion;
  const hasSession = session !== undefined && session !== null;
  const hasUser = author !== undefined && author !== null && author !== thisMember;
  if (extensions.length > 0) return extensionOperationsVersion;
  if (body.$case === 'raiseVersion' && body.raiseVersion.historyStart !== undefined) return historyIdVersion;
  if (body.$case === 'raiseVersion' && body.raiseVersion.hasDefaultRetention === true)
    return versionOfKind.markTimes;
  if (setsBcryptHash(body)) return bcryptVersion;
  return Math.max(versionOfKind[body.$case], hasSession || hasUser ? 2 : 1);
}

function namesPredecessors(body: CommandBody, session: CommandEnvelope['session']): boolean {
  if (session?.predecessors !== undefined) return true;
  if (body.$case === 'putMany') return body.putMany.predecessors !== undefined;
  if (body.$case !== 'writeBatch') return false;
  return body.writeBatch.writes.some((write) => write.session?.predecessors !== undefined);
}

function transactionsOf(body: CommandBody): readonly TxnRequest[] {
  if (body.$case === 'txn') return [body.txn];
  if (body.$case !== 'writeBatch') return noTransactions;
  return body.writeBatch.writes.flatMap(({ operation }) =>
    operation?.$case === 'txn' ? operation.txn : noTransactions,
  );
}

function hasTurnOrCount({ turn, compare, success, failure }: TxnRequest): boolean {
  if (turn !== undefined || compare.some(({ count }) => count !== undefined)) return true;
  const isNested = ({ request }: RequestOp): boolean =>
    request?.$case === 'requestTxn' && hasTurnOrCount(request.requestTxn);
  return success.some(isNested) || failure.some(isNested);
}

function keepsValue(operation: ExtensionOperation): boolean {
  return !('by' in operation) && operation.ignoreValue !== undefined;
}

function setsBcryptHash(body: CommandBody): boolean {
  if (body.$case !== 'authChange') return false;
  const { change } = body.authChange;
  if (change?.$case === 'userAdd') return bcryptCostOf(change.userAdd.hashedPassword) !== null;
  if (change?.$case !== 'userChangePassword') return false;
  return bcryptCostOf(change.userChangePassword.hashedPassword) !== null;
}
