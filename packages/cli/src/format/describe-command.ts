import { batchedWritesOf } from '@quorate/kv';
import {
  type AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  type AuthChange,
  type BatchedWrite,
  Command,
  type QuotaChange,
  type RequestOp,
  type TxnRequest,
} from '@quorate/protocol';
import { shown } from './cells.ts';
import { formatId } from './units.ts';
import { printable } from '@quorate/text/printable';

/** Describes a command of the replicated log in a few words. Null means data that is not a command. */
export function describeCommand(command: Command | null): string {
  const body = command?.body;
  switch (body?.$case) {
    case 'put':
      return `put ${abbreviated(body.put.key)} (${body.put.value.length} bytes)`;
    case 'deleteRange':
      return `delete ${describeRange(body.deleteRange.key, body.deleteRange.rangeEnd)}`;
    case 'txn':
      return describeTransaction(body.txn);
    case 'compaction':
      return `compact through revision ${body.compaction.revision}`;
    case 'publishMember': {
      const { memberId, name, clientUrls } = body.publishMember;
      return `member ${formatId(memberId)} is ${shown(name)} at ${clientUrls.join(', ')}`;
    }
    case 'leaseGrant':
      return `grant lease ${formatId(body.leaseGrant.ID)} for ${body.leaseGrant.TTL} s`;
    case 'leaseRevoke': {
      const { id, expiredInTerm } = body.leaseRevoke;
      return `${expiredInTerm === 0 ? 'revoke' : 'expire'} lease ${formatId(id)}`;
    }
    case 'expireLeases':
      return `expire leases ${body.expireLeases.ids.map((id) => formatId(id)).join(', ')}`;
    case 'leaseCheckpoint':
      return `checkpoint of ${body.leaseCheckpoint.leases.length} leases`;
    case 'putWithTtl': {
      const { put, ttl } = body.putWithTtl;
      return `put ${abbreviated(put?.key ?? new Uint8Array(0))} for ${ttl} s, under a new lease ${formatId(put?.lease ?? 0n)}`;
    }
    case 'openSession':
      return `open session ${formatId(body.openSession.id)}`;
    case 'closeSession':
      return `close session ${formatId(body.closeSession.id)}`;
    case 'advanceSessionClock':
      return `advance the clock of the sessions to ${body.advanceSessionClock.toMs} ms`;
    case 'authChange':
      return describeAuthChange(body.authChange);
    case 'writeBatch':
      return `${body.writeBatch.writes.length} writes: ${describeWrites(body.writeBatch.writes)}`;
    case 'putMany':
      return `${body.putMany.keys.length} writes: ${describeWrites(batchedWritesOf(body.putMany))}`;
    case 'raiseVersion': {
      const { version, isNilext, historyStart } = body.raiseVersion;
      const history = historyStart === undefined ? '' : `, and start history ${historyStart.id.toString(16)}`;
      return `raise the cluster version to ${version}${isNilext ? ', with nilext writes' : ''}${history}`;
    }
    case 'markTimes':
      return `mark the times of revisions up to ${body.markTimes.marks.at(-1)?.revision ?? 0}`;
    case 'switchNilext':
      return `turn nilext writes ${body.switchNilext.isOn ? 'on' : 'off'}`;
    case 'startTerm':
      return `start the term with the id ${body.startTerm.id.toString(16)}`;
    case 'quotaChange':
      return describeQuotaChange(body.quotaChange);
    case 'reportStale':
      return `report stale data: ${body.reportStale.description}`;
    case 'alarm':
      return describeAlarm(body.alarm);
    case undefined:
      return 'not a command that this version knows';
  }
}

/** Never shows a hashed password or a key. */
function describeAuthChange({ change }: AuthChange): string {
  switch (change?.$case) {
    case 'enable':
      return 'enable authentication';
    case 'disable':
      return 'disable authentication';
    case 'userAdd':
      return `add user ${shown(change.userAdd.name)}`;
    case 'userDelete':
      return `delete user ${shown(change.userDelete.name)}`;
    case 'userChangePassword':
      return `change the password of user ${shown(change.userChangePassword.name)}`;
    case 'userGrantRole':
      return `grant role ${shown(change.userGrantRole.role)} to user ${shown(change.userGrantRole.user)}`;
    case 'userRevokeRole':
      return `revoke role ${shown(change.userRevokeRole.role)} from user ${shown(change.userRevokeRole.name)}`;
    case 'roleAdd':
      return `add role ${shown(change.roleAdd.name)}`;
    case 'roleDelete':
      return `delete role ${shown(change.roleDelete.role)}`;
    case 'roleGrantPermission': {
      const { name, perm } = change.roleGrantPermission;
      return `grant role ${shown(name)} permission for ${perm === undefined ? 'nothing' : describeRange(perm.key, perm.rangeEnd)}`;
    }
    case 'roleRevokePermission': {
      const { role, key, rangeEnd } = change.roleRevokePermission;
      return `revoke permission for ${describeRange(key, rangeEnd)} from role ${shown(role)}`;
    }
    case 'tokenKey':
      return 'set the key for tokens';
    case undefined:
      return 'a change of users that this version does not know';
  }
}

function describeQuotaChange({ prefix, maxBytes, maxKeys, removes, onlyCounts }: QuotaChange): string {
  const quota = `the quota of ${abbreviated(prefix)}`;
  if (removes) return `remove ${quota}`;
  if (onlyCounts) return `count more keys for ${quota}`;
  return `set ${quota} to ${maxBytes ?? 'unlimited'} bytes and ${maxKeys ?? 'unlimited'} keys`;
}

function describeAlarm({ action, alarm, memberID }: AlarmRequest): string {
  const verb = {
    [AlarmAction.ACTIVATE]: 'raise',
    [AlarmAction.DEACTIVATE]: 'clear',
    [AlarmAction.GET]: 'get',
  };
  const name = {
    [AlarmType.NONE]: 'any',
    [AlarmType.NOSPACE]: 'NOSPACE',
    [AlarmType.CORRUPT]: 'CORRUPT',
    [AlarmType.STALE]: 'STALE',
  };
  return `${verb[action]} alarm ${name[alarm]} of member ${formatId(memberID)}`;
}

function describeTransaction({ compare, success, failure }: TxnRequest): string {
  const conditions = compare.length === 0 ? '' : `if ${compare.length} hold: `;
  const otherwise = failure.length === 0 ? '' : `; else ${describeOperations(failure)}`;
  return `transaction: ${conditions}${describeOperations(success)}${otherwise}`;
}

function describeWrites(writes: readonly BatchedWrite[]): string {
  const listed = writes
    .slice(0, operationsShown)
    .map(({ operation }) => describeCommand({ ...noCommand, body: operation }));
  return [...listed, ...(writes.length > operationsShown ? ['...'] : [])].join(', ');
}

const noCommand = Command.create({});
const operationsShown = 4;
const keyColumnsMax = 60;

function describeOperations(operations: readonly RequestOp[]): string {
  const listed = operations.slice(0, operationsShown).map(describeOperation);
  const more = operations.length - listed.length;
  return [...listed, ...(more > 0 ? [`${more} more`] : [])].join(', ') || 'nothing';
}

function describeOperation({ request }: RequestOp): string {
  switch (request?.$case) {
    case 'requestPut':
      return `put ${abbreviated(request.requestPut.key)}`;
    case 'requestPutWithTtl':
      return `put ${abbreviated(request.requestPutWithTtl.key)} for ${request.requestPutWithTtl.ttl} s`;
    case 'requestIncrement':
      return `increment ${abbreviated(request.requestIncrement.key)} by ${request.requestIncrement.by}`;
    case 'requestDeleteRange':
      return `delete ${describeRange(request.requestDeleteRange.key, request.requestDeleteRange.rangeEnd)}`;
    case 'requestRange':
      return `get ${describeRange(request.requestRange.key, request.requestRange.rangeEnd)}`;
    case 'requestTxn':
      return `(${describeTransaction(request.requestTxn)})`;
    case undefined:
      return 'nothing';
  }
}

function describeRange(key: Uint8Array, rangeEnd: Uint8Array): string {
  if (rangeEnd.length === 0) return abbreviated(key);
  const end = rangeEnd.length === 1 && rangeEnd[0] === 0 ? 'the end' : abbreviated(rangeEnd);
  return `${abbreviated(key)} up to ${end}`;
}

/** A key, cut short if it is long. */
function abbreviated(key: Uint8Array): string {
  const text = printable(key);
  return text.length <= keyColumnsMax ? text : `${text.slice(0, keyColumnsMax)}... (${key.length} bytes)`;
}
