import {
  authService,
  browseService,
  clusterService,
  diagnosticsService,
  electionService,
  expiringService,
  fastWritesService,
  healthService,
  kvService,
  leadershipService,
  leaseService,
  leasesService,
  lockService,
  maintenanceService,
  operationsService,
  reportsService,
  sessionsService,
  versionsService,
  watchService,
} from '@quorate/protocol';

/** Who may call a method while authentication is on. */
export type AccessRule = {
  readonly needs: 'nothing' | 'login' | 'root';
  /**
   * What the member must know of the latest changes of users and permissions before it decides.
   *
   * - `anything`: it may be behind. Such a method works without a leader.
   * - `start`: it must have caught up once since it started. Before that it may not even know that users must log in.
   *   It also catches up before it refuses a caller without a name.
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

const anybody: AccessRule = { needs: 'nothing', knowing: 'anything' };
const user: AccessRule = { needs: 'login', knowing: 'start' };
/** What every user may learn about a member, also when there is no leader. */
const userAnytime: AccessRule = { needs: 'login', knowing: 'anything' };
/** Every user, but only for keys that the user's roles permit. The state machine checks that when it reads or writes. */
const keys: AccessRule = user;
/** Carries reads and writes that are single calls in etcd, where each needs a valid token. */
const keysWhileLoggedIn: AccessRule = { ...keys, endsWithToken: true };
const root: AccessRule = { needs: 'root', knowing: 'latest' };
/** Reads everything that the member has, also when the majority is lost. */
const rootWithoutLeader: AccessRule = { needs: 'root', knowing: 'start' };
/** Finds out what is wrong with a member. */
const rootAnytime: AccessRule = { needs: 'root', knowing: 'anything' };

type Service = { readonly methods: Readonly<Record<string, { readonly path: string }>> };
type RulesOf<Described extends Service> = Readonly<Record<keyof Described['methods'], AccessRule>>;

/** The compiler demands a rule for each method. */
function rulesFor<Described extends Service>(
  { methods }: Described,
  rules: RulesOf<Described>,
): readonly (readonly [string, AccessRule])[] {
  return Object.entries(rules).map(([name, rule]) => [methods[name]?.path ?? '', rule]);
}

/** The rules by the path of the method. They are etcd's, where it has the method. */
export const accessRules: ReadonlyMap<string, AccessRule> = new Map([
  ...rulesFor(kvService, {
    range: keys,
    rangeStream: keys,
    put: keys,
    deleteRange: keys,
    txn: keys,
    compact: root,
  }),
  ...rulesFor(watchService, { watch: keys }),
  ...rulesFor(leaseService, {
    leaseGrant: user,
    leaseRevoke: keys,
    // The handlers of these three check the keys of the leases.
    leaseKeepAlive: keys,
    leaseTimeToLive: keys,
    leaseLeases: keys,
  }),
  ...rulesFor(lockService, { lock: keys, unlock: keys }),
  ...rulesFor(electionService, {
    campaign: keys,
    proclaim: keys,
    leader: keys,
    observe: keys,
    resign: keys,
  }),
  ...rulesFor(clusterService, {
    memberAdd: root,
    memberRemove: root,
    memberUpdate: root,
    memberList: { ...userAnytime, takesAnyCertificate: true },
    memberPromote: root,
  }),
  ...rulesFor(maintenanceService, {
    // Users may list alarms. The state machine lets only root raise or clear them.
    alarm: { ...user, takesAnyCertificate: true },
    status: { ...userAnytime, takesAnyCertificate: true },
    defragment: root,
    hash: rootWithoutLeader,
    hashKV: rootWithoutLeader,
    snapshot: rootWithoutLeader,
    moveLeader: root,
    downgrade: root,
  }),
  ...rulesFor(authService, {
    authEnable: root,
    authDisable: root,
    authStatus: anybody,
    authenticate: anybody,
    userAdd: root,
    // Users may look up themselves and their roles.
    userGet: user,
    userList: root,
    userDelete: root,
    userChangePassword: root,
    userGrantRole: root,
    userRevokeRole: root,
    roleAdd: root,
    roleGet: user,
    roleList: root,
    roleDelete: root,
    roleGrantPermission: root,
    roleRevokePermission: root,
  }),
  ...rulesFor(expiringService, { put: keys }),
  // Lists leave out the keys, and their leases, that the user may not read.
  ...rulesFor(leasesService, { list: user, queues: user }),
  ...rulesFor(sessionsService, { open: user, close: user, list: root }),
  ...rulesFor(operationsService, { execute: keysWhileLoggedIn }),
  ...rulesFor(fastWritesService, { describe: user, record: keysWhileLoggedIn }),
  ...rulesFor(reportsService, { cluster: userAnytime }),
  ...rulesFor(browseService, { list: keys, versions: keys, deleted: keys }),
  ...rulesFor(leadershipService, { transfer: root }),
  ...rulesFor(versionsService, { get: userAnytime, raise: root }),
  ...rulesFor(diagnosticsService, { diagnose: rootAnytime, release: userAnytime }),
  ...rulesFor(healthService, { check: anybody, watch: anybody }),
]);
