/** Who may call a method while authentication is on. */
export type AccessRule = {
  readonly needs: 'nothing' | 'login' | 'root';
  /**
   * How current the member's users and permissions must be before it decides.
   *
   * - `anything`: they may be stale. Such a method works without a leader.
   * - `start`: the member must have caught up once since it started. Before that, it may not even know that
   *   authentication is enabled. If it does know that and has no leader, it uses its local user table. It also catches
   *   up before it refuses an anonymous caller.
   * - `latest`: the member catches up for each call.
   */
  readonly knowing: 'anything' | 'start' | 'latest';
  /** A client certificate is enough even if no user has its name. Health checks have such certificates. */
  readonly takesAnyCertificate?: true;
  /**
   * The stream ends when its token expires. Other streams outlive their token, because etcd's clients do not log in
   * again for them.
   */
  readonly endsWithToken?: true;
  /** The method is a health check, which other hosts may call in protected mode too. */
  readonly isProbe?: true;
};

export const anybody: AccessRule = { needs: 'nothing', knowing: 'anything' };
export const probe: AccessRule = { ...anybody, isProbe: true };
/** Every user, but only for keys that the user's roles permit. The state machine checks that when it reads or writes. */
export const user: AccessRule = { needs: 'login', knowing: 'start' };
/** Every user, even when there is no leader. For methods that describe a member. */
export const userAnytime: AccessRule = { needs: 'login', knowing: 'anything' };
export const root: AccessRule = { needs: 'root', knowing: 'latest' };
/** Root, even when the majority is lost. For methods that read all of the member's data. */
export const rootWithoutLeader: AccessRule = { needs: 'root', knowing: 'start' };

/** What the pipeline must know about a method. For a method that etcd has, the rules are etcd's. */
export type Rules = {
  readonly access: AccessRule;
  /**
   * Decides whether a call appears in the audit log when only changes are audited. A call that `reads` is left out
   * unless it is refused. Such a call only reads, keeps something alive, or carries operations that are audited
   * individually. A call that `discloses` is recorded, because it reads sensitive data.
   */
  readonly effect: 'reads' | 'discloses' | 'changes';
  /**
   * Whether a learner, which may lag far behind, serves the method. `serves-serializable`: only requests whose field
   * `serializable` is true.
   */
  readonly learner: 'serves' | 'serves-serializable' | 'refuses';
  /** Whether a member serves the method while its data is in doubt, during a CORRUPT or STALE alarm. */
  readonly corrupt: 'serves' | 'refuses';
  /** What a member does before it is ready for the first time. See `ReadyGate`. */
  readonly starting: 'serves' | 'serves-without-leader' | 'waits' | 'waits-also-in-elections';
  /**
   * What a member does while the cluster version is too low to serve. Only methods that describe the member, or that
   * help to remove what prevents the raise, are served then.
   */
  readonly unraised: 'serves' | 'waits';
  /** The limit that a call counts against. `waiting` is for calls that end only when another client acts. */
  readonly pool: 'calls' | 'waiting' | 'streams';
  /**
   * Whether a slow call is logged. Slowness is `expected` of a call that waits for another client, hashes a password,
   * or scans all data. A stream is never logged, but the operations on it are.
   */
  readonly slowness: 'logged' | 'expected';
  /**
   * The `type` label of `etcd_server_request_duration_seconds`. If null, the method appears only in the `grpc_server_*`
   * metrics.
   */
  readonly metric: string | null;
};

/**
 * The rules of most methods that read keys or leases. A declaration spreads such a preset and overrides what differs.
 */
export const readsData: Rules & { readonly pool: 'calls' } = {
  access: user,
  effect: 'reads',
  learner: 'refuses',
  corrupt: 'refuses',
  starting: 'waits',
  unraised: 'waits',
  pool: 'calls',
  slowness: 'logged',
  metric: null,
};
export const changesData: typeof readsData = { ...readsData, effect: 'changes' };
/** For operators, who must be able to repair a member. */
export const administers: typeof readsData = {
  ...changesData,
  access: root,
  corrupt: 'serves',
  slowness: 'expected',
};
/** For methods that describe a member, whatever state it is in. */
export const describesMember: typeof readsData = {
  ...readsData,
  access: userAnytime,
  learner: 'serves',
  corrupt: 'serves',
  starting: 'serves',
  unraised: 'serves',
  slowness: 'expected',
};
