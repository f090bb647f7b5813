import {
  type AlarmResponse,
  type Author,
  BinaryReader,
  Command,
  type CompactionResponse,
  type DeleteRangeResponse,
  type LeaseGrantResponse,
  type LeaseRevokeResponse,
  type PutResponse,
  type RequestId,
  type SessionStamp,
  type TxnResponse,
  type TermStart,
} from '@quorate/protocol';
import { clusterVersionMax } from './cluster-version.ts';
import { thisMember } from './this-member.ts';
import type { StoreError } from '../store-error.ts';

/** The request in a command. */
export type CommandBody = NonNullable<Command['body']>;

/** The response to a command, with the same case. */
export type CommandResponse =
  | { readonly $case: 'put'; readonly put: PutResponse }
  | { readonly $case: 'deleteRange'; readonly deleteRange: DeleteRangeResponse }
  | { readonly $case: 'txn'; readonly txn: TxnResponse }
  | { readonly $case: 'compaction'; readonly compaction: CompactionResponse }
  | { readonly $case: 'publishMember' }
  | { readonly $case: 'leaseGrant'; readonly leaseGrant: LeaseGrantResponse }
  | { readonly $case: 'leaseRevoke'; readonly leaseRevoke: LeaseRevokeResponse }
  | { readonly $case: 'leaseCheckpoint' }
  | { readonly $case: 'expireLeases' }
  /** `lease` was granted for `ttl` seconds. */
  | {
      readonly $case: 'putWithTtl';
      readonly putWithTtl: PutResponse;
      readonly lease: bigint;
      readonly ttl: number;
    }
  | { readonly $case: 'openSession' }
  | { readonly $case: 'closeSession' }
  | { readonly $case: 'advanceSessionClock' }
  | { readonly $case: 'authChange' }
  | { readonly $case: 'raiseVersion' }
  | { readonly $case: 'switchNilext' }
  | { readonly $case: 'markTimes' }
  | { readonly $case: 'startTerm' }
  | { readonly $case: 'reportStale' }
  | { readonly $case: 'quotaChange'; readonly existed: boolean }
  /** The outcomes of the writes, in their order. */
  | { readonly $case: 'writeBatch'; readonly outcomes: readonly CommandOutcome[] }
  | { readonly $case: 'putMany'; readonly outcomes: readonly PutOutcome[] }
  | { readonly $case: 'alarm'; readonly alarm: AlarmResponse };

/** How a command ended. */
export type CommandOutcome =
  | { readonly ok: true; readonly response: CommandResponse }
  /** If the command was executed, but its answer is too large, there is a response without the large parts. */
  | { readonly ok: false; readonly error: StoreError; readonly response?: CommandResponse };

/** How a put of `put_many` ended: its revision, or why it was refused. */
export type PutOutcome = number | StoreError;

/**
 * Encodes a command for the log. `session` has its client session and sequence number, if any. `author` is the user in
 * whose name it is executed, if users must log in, or `thisMember`. See `needsWallTime` for `dateMs`.
 */
export function encodeCommand(command: {
  readonly requestId: RequestId | undefined;
  readonly body: CommandBody;
  readonly session?: SessionStamp | undefined;
  readonly author?: Author | undefined;
  readonly dateMs?: number | undefined;
}): Uint8Array {
  const { requestId, body, session, author, dateMs } = command;
  return author === thisMember
    ? Command.encode({ requestId, body, session, author: undefined, byMember: true, dateMs }).finish()
    : Command.encode({ requestId, body, session, author, byMember: false, dateMs }).finish();
}

const requestIdTag = 10;
const authChangeTag = 122;
const raiseVersionTag = 138;
const switchNilextTag = 154;
const startTermTag = 250;
const quotaChangeTag = 266;

/** Whether an encoded command changes users, roles or permissions. It reads only the first bytes. */
export function isAuthChange(data: Uint8Array): boolean {
  return tagOfBody(data) === authChangeTag;
}

/** Whether an encoded command may change permissions or quotas, which decide about puts. It reads only the first bytes. */
export function mayRestrictWrites(data: Uint8Array): boolean {
  const tag = tagOfBody(data);
  return tag === authChangeTag || tag === quotaChangeTag;
}

/** Whether an encoded command may turn nilext writes on or off. It reads only the first bytes. */
export function maySwitchNilext(data: Uint8Array): boolean {
  const tag = tagOfBody(data);
  return tag === raiseVersionTag || tag === switchNilextTag;
}

/** Decodes a `startTerm` command. Returns null for other commands, of which it reads only the first bytes. */
export function termStartIn(data: Uint8Array): TermStart | null {
  const body = tagOfBody(data) === startTermTag ? Command.decode(data).body : undefined;
  return body?.$case === 'startTerm' ? body.startTerm : null;
}

function tagOfBody(data: Uint8Array): number {
  const reader = new BinaryReader(data);
  const tag = reader.uint32();
  if (tag !== requestIdTag) return tag;
  reader.skip(tag);
  return reader.uint32();
}

/** A command from the log. Its byte fields are views of `data`. */
export type DecodedCommand = {
  readonly requestId: RequestId | null;
  readonly body: CommandBody;
  readonly session: SessionStamp | null;
  readonly author: Author | null;
  readonly dateMs?: number | undefined;
  /** When the leader logged this command. It also applies to the following commands that have no timestamp. */
  readonly timestampMs?: number | undefined;
};

/**
 * Decodes a command. Throws an Error if this release does not know it. The caller must stop then, because a member that
 * skipped the entry would diverge from the other members.
 */
export function decodeCommand(data: Uint8Array): DecodedCommand {
  const { requestId, body, session, author = null, byMember, dateMs, timestampMs } = Command.decode(data);
  if (body === undefined) {
    throw new Error('the log holds a command of a kind that this release does not know');
  }
  if (body.$case === 'raiseVersion' && body.raiseVersion.version > clusterVersionMax) {
    throw new Error(
      `the cluster has version ${body.raiseVersion.version}, and this release understands up to ${clusterVersionMax}: upgrade this member`,
    );
  }
  const command: { -readonly [Field in keyof DecodedCommand]: DecodedCommand[Field] } = {
    requestId: requestId ?? null,
    body,
    session: session ?? null,
    author: byMember ? thisMember : author,
  };
  if (dateMs !== undefined) command.dateMs = dateMs;
  if (timestampMs !== undefined) command.timestampMs = timestampMs;
  return command;
}
