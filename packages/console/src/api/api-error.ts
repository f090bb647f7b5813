/** Why a call to the member failed. The message lacks the prefixes that it has on the wire, such as "etcdserver: ". */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  /** The status, as a number of gRPC. */
  readonly code: number;
  /** Whether a change may have been made although the call failed. Never true for a read. */
  readonly isOutcomeUnknown: boolean;

  constructor(message: string, code: number, isOutcomeUnknown = false) {
    super(message.replace(/^((etcdserver|mvcc|quorate): )+/, ''));
    this.code = code;
    this.isOutcomeUnknown = isOutcomeUnknown;
  }

  /** Whether the call can succeed after a login. */
  get isLoginNeeded(): boolean {
    return this.code === 16 || loginMessages.has(this.message);
  }

  /** Whether the cause lies with the member or the network, so that the same read can succeed later. */
  get isTransient(): boolean {
    return [2, 4, 8, 13, unavailable, 15].includes(this.code) && !isAnswerTooLarge(this);
  }

  /** The prefix whose quota is exceeded, with escapes. Empty for the quota of the store, and null for other errors. */
  get quotaPrefix(): string | null {
    const found = atQuota.exec(this.message);
    return found && (found[1] ?? '');
  }

  /** What the user can do about it, or null. */
  get hint(): string | null {
    if (this.quotaPrefix === '') return 'Delete keys, or raise --quota-backend-bytes on all members.';
    if (this.quotaPrefix !== null)
      return 'Delete keys below the prefix, or raise its limits with "quorate quota set".';
    return hintsOfMessages.get(this.message) ?? hints.get(this.code) ?? null;
  }
}

/** Whether the member refused a call because the answer would be too large. Overload has the same status. */
export function isAnswerTooLarge(error: unknown): boolean {
  return error instanceof ApiError && error.message.startsWith('the answer is too large');
}

/** Whether a member may have executed a request that it answered with this error. The JSON gateway does not say. */
export function mayFollowExecution(message: string, code: number): boolean {
  return (
    [cancelled, 2, 4, 13].includes(code) ||
    /previous leader failure|server stopped|too many requests|has been executed/.test(message)
  );
}

/** A stream behind a balancer was given up after its `quietMaxMs`. Nothing need be wrong. */
export class QuietStreamError extends Error {
  override readonly name = 'QuietStreamError';
}

/** The status of a call whose user has logged out. */
export const cancelled = 1;
/** The status if the user has no role that permits the call. */
export const permissionDenied = 7;
/** The status of a call that needs a higher cluster version. */
export const unimplemented = 12;
/** The status of a member that cannot be reached, or has no leader. */
export const unavailable = 14;

const atQuota = /(?:^database space exceeded|exceed the quota of the (?:store|prefix "(.*)"))$/s;

/** Refusals with other codes than 16. The words are etcd's. */
const loginMessages: ReadonlySet<string> = new Set(['user name is empty', 'revision of auth store is old']);

/** Refusals whose codes say less. */
const hintsOfMessages: ReadonlyMap<string, string> = new Map([
  [
    'can only promote a learner member which is in sync with leader',
    'Make sure that it runs, and try again when it has caught up.',
  ],
  ['too many learner members in cluster', 'Promote the present learner or remove it first.'],
  ['too many members in cluster', 'Remove one first, or add a learner.'],
  ['Peer URLs already exists', 'Another member has this URL. Remove that member first, or give another URL.'],
  ['another change of membership is in progress', 'Wait a moment, and try again.'],
  ['re-configuration failed due to not enough started members', 'Start the members that were added first.'],
  [
    'unhealthy cluster',
    'First start the members that do not answer, or remove those that are lost for good.',
  ],
  [
    'corrupt cluster',
    'The member serves no data because of the alarm CORRUPT or STALE. See the page Cluster.',
  ],
]);

const hints: ReadonlyMap<number, string> = new Map([
  [4, 'A majority of the members may be down or slow. See the page Cluster.'],
  [permissionDenied, 'Your user has no role that permits this. An administrator can grant it one.'],
  [8, 'The member is at one of its limits. See the page Cluster for alarms.'],
  [unavailable, 'The member may be stopped, or a majority of the members may be down.'],
]);
