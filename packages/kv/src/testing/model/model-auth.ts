import {
  AlarmRequest_AlarmAction as AlarmAction,
  auth,
  type AuthChange,
  type Author,
  type RequestOp,
  type TxnRequest,
} from '@quorate/protocol';
import { thisMember } from '../../commands/this-member.ts';
import type { CommandBody } from '../../commands/command.ts';
import { StoreError, type StoreErrorCode } from '../../store-error.ts';
import { text } from './store-protocol.ts';

const { READ, WRITE } = auth.Permission_Type;

type Change = NonNullable<AuthChange['change']>;
type Range = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };
type Need = Range & { readonly type: typeof READ | typeof WRITE };

/** The semantics of users, roles and permissions, without limits and without indexes. */
export class ModelAuth {
  readonly users = new Map<string, { roles: Set<string>; since: number }>();
  readonly roles = new Map<string, auth.Permission[]>();
  isEnabled = false;
  revision = 1;

  /** A model that later changes of this one do not affect. */
  copy(): ModelAuth {
    const copy = new ModelAuth();
    copy.isEnabled = this.isEnabled;
    copy.revision = this.revision;
    for (const [name, { roles, since }] of this.users) copy.users.set(name, { roles: new Set(roles), since });
    for (const [name, permissions] of this.roles) copy.roles.set(name, permissions);
    return copy;
  }

  /** The reason to refuse this author's write, or null if it is allowed. `keysOf` returns the keys of a lease. */
  refusalOf(
    body: CommandBody,
    author: Author | undefined,
    keysOf: (lease: bigint) => readonly string[],
  ): StoreErrorCode | null {
    if (!this.isEnabled) return null;
    if (author === thisMember) return null;
    if (author === undefined) return body.$case === 'writeBatch' ? null : 'auth-revision-old';
    const user = this.users.get(author.user);
    if (user === undefined) return 'permission-denied';
    if (author.revision < user.since) return 'auth-revision-old';
    if (user.roles.has('root')) return null;
    const isQuestion = body.$case === 'alarm' && body.alarm.action === AlarmAction.GET;
    if (rootCommands.has(body.$case) && !isQuestion) return 'permission-denied';
    return needsOf(body, keysOf).every((need) => this.#isGranted(user.roles, need))
      ? null
      : 'permission-denied';
  }

  change(change: Change): void {
    if (this.#execute(change)) this.revision += 1;
  }

  /** Returns whether the change increments the auth revision. */
  #execute(change: Change): boolean {
    switch (change.$case) {
      case 'enable':
        if (!this.users.has('root')) throw new StoreError('root-user-missing');
        if (!this.#user('root').roles.has('root')) throw new StoreError('root-role-missing');
        this.isEnabled = true;
        return false;
      case 'disable': {
        const wasEnabled = this.isEnabled;
        this.isEnabled = false;
        return wasEnabled;
      }
      case 'tokenKey':
        return false;
      case 'userAdd': {
        const { name } = change.userAdd;
        if (name === '') throw new StoreError('user-name-empty');
        if (this.users.has(name)) throw new StoreError('user-exists');
        this.users.set(name, { roles: new Set(), since: this.revision + 1 });
        return true;
      }
      case 'userDelete':
        this.#protectRoot(change.userDelete.name);
        this.#user(change.userDelete.name);
        this.users.delete(change.userDelete.name);
        return true;
      case 'userChangePassword':
        this.#user(change.userChangePassword.name).since = this.revision + 1;
        return true;
      case 'userGrantRole': {
        const { user, role } = change.userGrantRole;
        const { roles } = this.#user(user);
        if (role !== 'root') this.#role(role);
        if (roles.has(role)) return false;
        roles.add(role);
        return true;
      }
      case 'userRevokeRole': {
        const { name, role } = change.userRevokeRole;
        if (role === 'root') this.#protectRoot(name);
        if (!this.#user(name).roles.delete(role)) throw new StoreError('role-not-granted');
        return true;
      }
      case 'roleAdd':
      case 'roleDelete':
      case 'roleGrantPermission':
      case 'roleRevokePermission':
        this.#changeRole(change);
        return true;
    }
  }

  #changeRole(change: Extract<Change, { readonly $case: `role${string}` }>): void {
    switch (change.$case) {
      case 'roleAdd': {
        const { name } = change.roleAdd;
        if (name === '') throw new StoreError('role-name-empty');
        if (this.roles.has(name)) throw new StoreError('role-exists');
        this.roles.set(name, []);
        return;
      }
      case 'roleDelete': {
        const { role } = change.roleDelete;
        this.#protectRoot(role);
        this.#role(role);
        this.roles.delete(role);
        for (const { roles } of this.users.values()) roles.delete(role);
        return;
      }
      case 'roleGrantPermission': {
        const { name, perm } = change.roleGrantPermission;
        if (perm === undefined) throw new StoreError('permission-not-given');
        const { start, end } = bounds(perm);
        if (start === '' || end <= start) throw new StoreError('invalid-auth-change');
        const others = this.#role(name).filter((other) => !isSame(other, perm));
        this.roles.set(name, [...others, perm]);
        return;
      }
      case 'roleRevokePermission': {
        const { role } = change.roleRevokePermission;
        const others = this.#role(role).filter((other) => !isSame(other, change.roleRevokePermission));
        if (others.length === this.#role(role).length) throw new StoreError('permission-not-granted');
        this.roles.set(role, others);
        return;
      }
    }
  }

  /** Steps from permission to permission until the whole range is covered, or none continues it. */
  #isGranted(roles: ReadonlySet<string>, { type, ...range }: Need): boolean {
    const other = type === READ ? WRITE : READ;
    const granted = [...roles]
      .flatMap((role) => this.roles.get(role) ?? [])
      .filter(({ permType }) => permType !== other)
      .map(bounds);
    let { start: reached, end } = bounds(range);
    if (end <= reached) end = `${reached}\0`;
    while (reached < end) {
      const next = granted.find((permission) => permission.start <= reached && permission.end > reached);
      if (next === undefined) return false;
      reached = next.end;
    }
    return true;
  }

  #protectRoot(name: string): void {
    if (this.isEnabled && name === 'root') throw new StoreError('invalid-auth-change');
  }

  #user(name: string) {
    const user = this.users.get(name);
    if (user === undefined) throw new StoreError('user-not-found');
    return user;
  }

  #role(name: string) {
    const role = this.roles.get(name);
    if (role === undefined) throw new StoreError('role-not-found');
    return role;
  }
}

const rootCommands: ReadonlySet<string> = new Set([
  'publishMember',
  'leaseCheckpoint',
  'expireLeases',
  'advanceSessionClock',
  'compaction',
  'alarm',
  'authChange',
  'quotaChange',
  'raiseVersion',
  'switchNilext',
  'markTimes',
  'startTerm',
  'reportStale',
]);

function needsOf(body: CommandBody, keysOf: (lease: bigint) => readonly string[]): readonly Need[] {
  const ofLease = (id: bigint): readonly Need[] =>
    keysOf(id).map((key) => ({ type: WRITE, key: Buffer.from(key, 'latin1'), rangeEnd: noBytes }));
  const ofChange = (range: Range, isRead: boolean): readonly Need[] => [
    { type: WRITE, ...range },
    ...(isRead ? [{ type: READ, ...range }] : []),
  ];
  const ofPut = (put: { key: Uint8Array; prevKv: boolean; lease: bigint }): readonly Need[] => [
    ...ofChange({ key: put.key, rangeEnd: noBytes }, put.prevKv),
    ...ofLease(put.lease),
  ];
  const ofOperation = ({ request }: RequestOp): readonly Need[] => {
    if (request?.$case === 'requestRange') return [{ type: READ, ...request.requestRange }];
    if (request?.$case === 'requestPut') return ofPut(request.requestPut);
    if (request?.$case === 'requestTxn') return ofTransaction(request.requestTxn);
    if (request?.$case === 'requestPutWithTtl') return ofPut(request.requestPutWithTtl);
    if (request?.$case === 'requestIncrement')
      return ofChange({ key: request.requestIncrement.key, rangeEnd: noBytes }, true);
    if (request === undefined) return [];
    return ofChange(request.requestDeleteRange, request.requestDeleteRange.prevKv);
  };
  const ofTransaction = ({ compare, success, failure }: TxnRequest): readonly Need[] => [
    ...compare.map((range) => ({ type: READ, ...range })),
    ...[...success, ...failure].flatMap(ofOperation),
  ];
  switch (body.$case) {
    case 'put':
      return ofPut(body.put);
    case 'putWithTtl':
      return body.putWithTtl.put === undefined ? [] : ofPut(body.putWithTtl.put);
    case 'deleteRange':
      return ofChange(body.deleteRange, body.deleteRange.prevKv);
    case 'txn':
      return ofTransaction(body.txn);
    case 'leaseRevoke':
      return ofLease(body.leaseRevoke.id);
    case 'compaction':
    case 'publishMember':
    case 'leaseGrant':
    case 'leaseCheckpoint':
    case 'expireLeases':
    case 'openSession':
    case 'closeSession':
    case 'advanceSessionClock':
    case 'raiseVersion':
    case 'switchNilext':
    case 'quotaChange':
    case 'startTerm':
    case 'reportStale':
    case 'markTimes':
    case 'authChange':
    case 'writeBatch':
    case 'putMany':
    case 'alarm':
      return [];
  }
}

/** `\u0100` sorts after every key, because keys have one character for each byte. */
function bounds({ key, rangeEnd }: Range): { readonly start: string; readonly end: string } {
  const start = text(key);
  const end = text(rangeEnd);
  if (end === '') return { start, end: `${start}\0` };
  return { start, end: end === '\0' ? '\u0100' : end };
}

function isSame(a: Range, b: Range): boolean {
  return text(a.key) === text(b.key) && text(a.rangeEnd) === text(b.rangeEnd);
}

const noBytes = new Uint8Array(0);
