import type {
  Compare,
  DeleteRangeRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from './generated/etcdserverpb/kv.ts';
import type { Command } from './generated/quorate/command/v1/command.ts';

type CommandBody = NonNullable<Command['body']>;
type Kind = CommandBody['$case'];

/** A write of one key. */
export type KeyWrite = { readonly key: Uint8Array; readonly lease?: bigint; readonly prevKv?: boolean };

/** Hears what a command may do, whatever the results of its comparisons. Each listener takes the part that it needs. */
export type CommandEffects = {
  compare?(comparison: Compare): void;
  read?(range: RangeRequest): void;
  write?(write: KeyWrite): void;
  delete?(range: DeleteRangeRequest): void;
  /** `isForKeys` if the lease only carries the TTL of keys, so that it needs a wall-clock time. */
  grantLease?(id: bigint, isForKeys: boolean): void;
  /** The lease ends, and its keys are deleted. */
  endLease?(id: bigint): void;
  /** The lease's remaining time is stored. That ends a lease for keys that has none. */
  checkpointLease?(id: bigint): void;
};

/** What a kind of command needs before it is proposed, and afterwards. */
export type CommandNeeds = {
  /** It sees keys or makes a member ready, so it waits until the keys that expired during a stop are deleted. */
  readonly expiry: boolean;
  /** It may carry a wall-clock time, or must not overtake a write that does, so it waits for the first comparison of the clocks. */
  readonly wallTime: boolean;
  /** Users would miss it even if it makes no revision, so it causes an upload to the backup. Others go along with the next. */
  readonly upload: boolean;
};

type Row<Body> = { readonly needs: CommandNeeds; effects(body: Body, to: CommandEffects): void };

const nothing: CommandNeeds = { expiry: false, wallTime: false, upload: false };
const keyAccess: CommandNeeds = { expiry: true, wallTime: true, upload: false };
const upload: CommandNeeds = { ...nothing, upload: true };
const noEffects = (): void => undefined;
/** For a command that touches no key and no lease. */
const upkeep = { needs: nothing, effects: noEffects };

/** What each command reads, writes and needs. Code that treats commands by kind asks here, so a new kind is not forgotten. */
const commandTable: { readonly [Each in Kind]: Row<Extract<CommandBody, { $case: Each }>> } = {
  put: { needs: keyAccess, effects: ({ put }, to) => to.write?.(put) },
  deleteRange: { needs: keyAccess, effects: ({ deleteRange }, to) => to.delete?.(deleteRange) },
  txn: { needs: keyAccess, effects: ({ txn }, to) => transactionEffects(txn, to) },
  putWithTtl: {
    needs: keyAccess,
    effects: ({ putWithTtl: { put } }, to) => {
      to.grantLease?.(put?.lease ?? 0n, true);
      if (put !== undefined) to.write?.(put);
    },
  },
  putMany: {
    needs: keyAccess,
    effects: ({ putMany }, to) => {
      if (to.write !== undefined) for (const key of putMany.keys) to.write({ key });
    },
  },
  writeBatch: {
    needs: keyAccess,
    effects: ({ writeBatch }, to) => {
      for (const { operation } of writeBatch.writes) if (operation !== undefined) tellEffects(operation, to);
    },
  },
  leaseGrant: {
    needs: { ...upload, wallTime: true },
    effects: ({ leaseGrant }, to) => to.grantLease?.(leaseGrant.ID, leaseGrant.forKeys === true),
  },
  leaseRevoke: { needs: upload, effects: ({ leaseRevoke }, to) => to.endLease?.(leaseRevoke.id) },
  expireLeases: {
    needs: upload,
    effects: ({ expireLeases }, to) => {
      for (const id of expireLeases.ids) to.endLease?.(id);
    },
  },
  leaseCheckpoint: {
    needs: nothing,
    effects: ({ leaseCheckpoint }, to) => {
      for (const { id } of leaseCheckpoint.leases) to.checkpointLease?.(id);
    },
  },
  authChange: { needs: upload, effects: noEffects },
  publishMember: { needs: { ...nothing, expiry: true }, effects: noEffects },
  compaction: upkeep,
  alarm: upkeep,
  openSession: upkeep,
  closeSession: upkeep,
  advanceSessionClock: upkeep,
  raiseVersion: upkeep,
  switchNilext: upkeep,
  markTimes: upkeep,
  startTerm: upkeep,
  reportStale: upkeep,
  quotaChange: { needs: { ...upload, wallTime: true }, effects: noEffects },
};

export function needsOf({ $case }: Pick<CommandBody, '$case'>): CommandNeeds {
  return commandTable[$case].needs;
}

/** Tells a listener what a command may do, in the order of the command. A transaction tells of both its branches. */
export function tellEffects(body: CommandBody, to: CommandEffects): void {
  (commandTable[body.$case] as Row<CommandBody>).effects(body, to);
}

function transactionEffects({ compare, success, failure }: TxnRequest, to: CommandEffects): void {
  for (const comparison of compare) to.compare?.(comparison);
  for (const operation of success) operationEffects(operation, to);
  for (const operation of failure) operationEffects(operation, to);
}

function operationEffects({ request }: RequestOp, to: CommandEffects): void {
  switch (request?.$case) {
    case 'requestRange':
      return to.read?.(request.requestRange);
    case 'requestPut':
      return to.write?.(request.requestPut);
    case 'requestDeleteRange':
      return to.delete?.(request.requestDeleteRange);
    case 'requestTxn':
      return transactionEffects(request.requestTxn, to);
    case 'requestPutWithTtl':
      return writeWithTtl(request.requestPutWithTtl, to);
    case 'requestIncrement':
      return writeWithTtl(request.requestIncrement, to);
    case undefined:
      return;
    default:
      request satisfies never;
  }
}

function writeWithTtl(write: KeyWrite & { readonly ttl: number }, to: CommandEffects): void {
  if (write.ttl > 0) to.grantLease?.(write.lease ?? 0n, true);
  to.write?.(write);
}
