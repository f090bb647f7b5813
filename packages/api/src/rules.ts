/** Who may call a method while authentication is on. */
export type AccessRule = {
  readonly needs: 'nothing' | 'login' | 'root';
  /**
   * What the member must know of the latest changes of users and permissions before it decides.
   *
   * - `anything`: it may be behind. Such a method works without a leader.
   * - `start`: it must have caught up once since it started. Before that it may not even know that users must log in.
   *   If it knows that, and has no leader, its own users decide. It also catches up before it refuses a caller without a name.
   * - `latest`: it catches up for each call.
   */
  readonly knowing: 'anything' | 'start' | 'latest';
  /** A client certificate is enough even if no user has its name. Health checks have such certificates. */
  readonly takesAnyCertificate?: true;
  /**
   * The stream ends when its token expires. Other streams outlive their token, because etcd's clients do not log in
   * again for them.
   */
  readonly endsWithToken?: true;
};

export const anybody: AccessRule = { needs: 'nothing', knowing: 'anything' };
/** Every user, but only for keys that the user's roles permit. The state machine checks that when it reads or writes. */
export const user: AccessRule = { needs: 'login', knowing: 'start' };
/** What every user may learn about a member, also when there is no leader. */
export const userAnytime: AccessRule = { needs: 'login', knowing: 'anything' };
export const root: AccessRule = { needs: 'root', knowing: 'latest' };
/** Reads everything that the member has, also when the majority is lost. */
export const rootWithoutLeader: AccessRule = { needs: 'root', knowing: 'start' };

/** What the pipeline must know of a method. The rules are etcd's, where it has the method. */
export type Rules = {
  readonly access: AccessRule;
  /**
   * The audit log of changes leaves out a call that `reads`, unless it is refused. Such a call only reads, keeps something
   * alive, or carries operations with a line each. One that `discloses` reads what operators want to hear of.
   */
  readonly effect: 'reads' | 'discloses' | 'changes';
  /** A learner may lag for long. `serves-serializable`: it serves a request whose field `serializable` is true. */
  readonly learner: 'serves' | 'serves-serializable' | 'refuses';
  /** What a member does whose data is in doubt, during the alarm CORRUPT or STALE. */
  readonly corrupt: 'serves' | 'refuses';
  /** What a member does before it is ready for the first time. See `ReadyGate`. */
  readonly starting: 'serves' | 'serves-without-leader' | 'waits' | 'waits-also-in-elections';
  /** The limit that a call counts against. `waiting` is for calls that end only when another client acts. */
  readonly pool: 'calls' | 'waiting' | 'streams';
  /**
   * What a member does if a call takes long. It is `expected` of one that waits for another client, hashes a password, or goes
   * through all data. A stream is never logged, but the operations on it are.
   */
  readonly slowness: 'logged' | 'expected';
  /** The label `type` of `etcd_server_request_duration_seconds`. Null: only the metrics `grpc_server_*` have the method. */
  readonly metric: string | null;
};

/** The rules of most methods that read keys or leases. A declaration starts from such a set, and names what differs. */
export const readsData: Rules & { readonly pool: 'calls' } = {
  access: user,
  effect: 'reads',
  learner: 'refuses',
  corrupt: 'refuses',
  starting: 'waits',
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
/** Tells about a member in whatever state it is. */
export const describesMember: typeof readsData = {
  ...readsData,
  access: userAnytime,
  learner: 'serves',
  corrupt: 'serves',
  starting: 'serves',
  slowness: 'expected',
};
