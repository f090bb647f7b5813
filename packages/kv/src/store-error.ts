/**
 * Why the state machine refused a request. A refused request changes nothing, except for `answer-lost`.
 *
 * - `key-not-provided`: a key is empty.
 * - `key-not-found`: a put that keeps the old value or lease needs an existing key, or an operation of a transaction is
 *   empty.
 * - `value-provided`, `lease-provided`: a put that keeps the old value or lease also contains a new one.
 * - `too-many-operations`: a transaction has more comparisons or operations than allowed.
 * - `duplicate-key`: a transaction would change a key twice.
 * - `not-a-number`, `overflow`, `out-of-bounds`: an increment finds no whole number, or the sum is no safe integer, or is
 *   outside the given bounds.
 * - `compacted`: the revision has been compacted.
 * - `future-revision`: the revision does not exist yet.
 * - `invalid-sort-option`: the sort order or target of a range is unknown.
 * - `lease-not-found`: the lease does not exist.
 * - `lease-exists`: a lease with this id exists already.
 * - `lease-ttl-too-large`: the time to live of a lease is too long.
 * - `installing`: the store is installing a snapshot, or an installation has failed.
 * - `no-space`: the quota of a member is used up, and the request needs more space.
 * - `quota-exceeded`: the write would take a prefix beyond its quota. The error is a `QuotaExceeded`.
 * - `invalid-quota`: the prefix is empty or too long, or the limits are missing or no safe integers.
 * - `too-many-quotas`: the cluster has as many quotas as it can.
 * - `answer-too-large`: the answer needs more memory than a request may use.
 * - `reads-too-much`: the command would keep every member busy for too long.
 * - `answer-lost`: the request was executed, but its answer needs too much memory.
 * - `invalid-alarm`: the action or the type is unknown, or there are too many alarms.
 * - `session-expired`: the session has ended, or never existed.
 * - `session-exists`: a session with this id exists already.
 * - `session-shared`: another request of the session has the same number, so two clients use one session.
 * - `request-finished`: the client has said that it no longer awaits the answer to this request.
 * - `out-of-order`: a write that this one names as its predecessor has not been executed.
 * - `too-many-sessions`: the cluster keeps as many sessions as it can.
 * - `too-many-answers`: the client must receive answers before it sends more, or all clients together must.
 * - `permission-denied`: the user may not do this.
 * - `auth-revision-old`: authentication was enabled, or the user has got another password, since the client logged in.
 * - `root-user-missing`, `root-role-missing`: authentication needs a user `root` with the role `root`.
 * - `user-name-empty`, `user-exists`, `user-not-found`: about the name of a user.
 * - `role-name-empty`, `role-exists`, `role-not-found`: about the name of a role.
 * - `role-not-granted`: the user does not have the role.
 * - `permission-not-given`, `permission-not-granted`: the request has no permission, or the role does not have it.
 * - `invalid-auth-change`: the range of a permission is empty, or the change would leave nobody who may administer.
 * - `auth-limit`: the name is too long, or there are too many users, roles or permissions.
 */
export type StoreErrorCode = keyof typeof messages & string; // oxlint-disable-line no-redundant-type-constituents -- keeps the name in signatures

const messages = {
  'key-not-provided': 'the key is empty',
  'key-not-found': 'the key does not exist, or an operation is empty',
  'value-provided': 'a value is given, although the old one is to be kept',
  'lease-provided': 'a lease is given, although the old one is to be kept',
  'too-many-operations': 'the transaction has too many operations',
  'duplicate-key': 'the transaction changes a key twice',
  'not-a-number': 'the value is not a whole number in decimal text',
  overflow: 'the number would be beyond 2^53 - 1',
  'out-of-bounds': 'the number would be below min or above max',
  compacted: 'the revision has been compacted',
  'future-revision': 'the revision is in the future',
  'invalid-sort-option': 'the sort order or target is not known',
  'lease-not-found': 'the lease does not exist',
  'lease-exists': 'a lease with this id exists already',
  'lease-ttl-too-large': 'the time to live is too long',
  installing: 'the member is taking over a snapshot',
  'no-space': 'the space quota of a member is used up: delete keys and compact, or raise the quota',
  'quota-exceeded': 'the write would take a prefix beyond its quota',
  'invalid-quota': 'a quota needs a prefix of 1 to 256 bytes, and a limit of bytes or keys',
  'too-many-quotas': 'the cluster has as many quotas as it can: remove some',
  'answer-too-large': 'the answer is too large: ask for less with a limit, or for keys only',
  'reads-too-much': 'the transaction compares or reads too many keys: use shorter ranges',
  'answer-lost': 'the request has been executed, but its answer is too large to be given',
  'invalid-alarm': 'the action or the type of the alarm is not known, or there are too many alarms',
  'session-expired': 'the session has ended, or never existed: open another one',
  'session-exists': 'a session with this id exists already',
  'session-shared': 'another request has the same number in this session: each client needs its own session',
  'request-finished': 'the client no longer awaits the answer to this request',
  'out-of-order': 'an earlier write of the session, which must come first, has not been executed',
  'too-many-sessions':
    'the cluster keeps as many sessions as it can: close some, or wait until idle ones end',
  'too-many-answers': 'too many answers are kept for the client: it must say which ones it has received',
  'permission-denied': 'the user has no permission for this',
  'auth-revision-old': 'the login is out of date: log in again',
  'root-user-missing': 'there is no user root, who must exist before authentication is enabled',
  'root-role-missing': 'the user root does not have the role root',
  'user-name-empty': 'the name of the user is empty',
  'user-exists': 'a user with this name exists already',
  'user-not-found': 'there is no user with this name',
  'role-name-empty': 'the name of the role is empty',
  'role-exists': 'a role with this name exists already',
  'role-not-found': 'there is no role with this name',
  'role-not-granted': 'the user does not have this role',
  'permission-not-given': 'the request contains no permission',
  'permission-not-granted': 'the role does not have this permission',
  'invalid-auth-change': 'the range is empty, or nobody could administer the cluster any more',
  'auth-limit': 'the name is too long, or there are too many users, roles or permissions',
};

/** Whether this release knows the code. */
export function isStoreErrorCode(code: string): code is StoreErrorCode {
  return Object.hasOwn(messages, code);
}

/** The refusals that depend on the requesting user. A member that is behind may be wrong about them. */
export type AccessRefusal = Extract<StoreErrorCode, 'permission-denied' | 'auth-revision-old'>;

export function isAccessRefusal(code: StoreErrorCode): code is AccessRefusal {
  return code === 'permission-denied' || code === 'auth-revision-old';
}

/** The refusal of a request by the state machine. It is the same on every member, except for `installing`. */
export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly code: StoreErrorCode;
  /** The refused operation of a transaction, as an index into `operationsOf`. Stored answers do not keep it. */
  declare readonly operationIndex?: number;

  constructor(code: StoreErrorCode, operationIndex?: number) {
    super(messages[code]);
    this.code = code;
    // The index is not part of the replicated state. It is non-enumerable, so that comparisons of answers ignore it.
    if (operationIndex !== undefined)
      Object.defineProperty(this, 'operationIndex', { value: operationIndex });
  }
}

/** The refusal `quota-exceeded`. */
export class QuotaExceeded extends StoreError {
  /** The prefix of the quota, with one character for each byte. */
  readonly prefix: string;

  constructor(prefix: string) {
    super('quota-exceeded');
    this.prefix = prefix;
  }
}
