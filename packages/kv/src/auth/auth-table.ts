import { auth, AuthSettings, type Author, RoleState, UserState } from '@quorate/protocol';
import { ChangedMetadata, invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import { toKeyRange } from '../key-range.ts';
import { StoreError } from '../store-error.ts';
import { thisMember } from '../commands/this-member.ts';
import { RangeSet } from './range-set.ts';
import { allRights, GrantedRights, type Rights } from './rights.ts';
import { isValidPermission, type Permissions, rootName, type User } from './user.ts';

const settingsName = 'auth';
const userPrefix = 'user/';
const rolePrefix = 'role/';
/** Backups leave this metadata entry out, because whoever has the key can act as any user. */
export const tokenKeyName = 'auth-token-key';

/** The limits are constants, because all members must refuse the same commands. */
const entriesMax = 16_384;
const nameMaxBytes = 256;

/**
 * The users, the roles, and what they may do. The engine stores each user and each role as a metadata entry. Only
 * commands change them (`executeAuthChange`), so a member enforces exactly what the log says at the point that it has
 * applied.
 */
export class AuthTable {
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Permissions>();
  #isEnabled = false;
  #revision = 1;
  #tokenKey: Uint8Array | null = null;
  /** Caches the rights by user name. Every change clears the cache. */
  readonly #rights = new Map<string, Rights>();
  readonly #changed = new ChangedMetadata();
  readonly #listeners = new Set<() => void>();

  /** Whether users must log in. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** Counts the changes of users, roles and permissions, from 1, as in etcd. */
  get revision(): number {
    return this.#revision;
  }

  /** The key with which all members sign tokens. Null until somebody has logged in. */
  get tokenKey(): Uint8Array | null {
    return this.#tokenKey;
  }

  get users(): ReadonlyMap<string, User> {
    return this.#users;
  }

  get roles(): ReadonlyMap<string, Permissions> {
    return this.#roles;
  }

  /**
   * What a user may do now. Throws `auth-revision-old` if the request has no author, or if the user was created or got
   * a new password after the login, and `permission-denied` if there is no such user.
   */
  rightsOf(author: Author | null | undefined): Rights {
    if (!this.#isEnabled || author === thisMember) return allRights;
    if (author === null || author === undefined) throw new StoreError('auth-revision-old');
    const { user: name, revision } = author;
    const user = this.#users.get(name);
    if (user === undefined) throw new StoreError('permission-denied');
    if (revision < user.sinceRevision) throw new StoreError('auth-revision-old');
    let rights = this.#rights.get(name);
    if (rights === undefined) {
      rights = this.#grantedTo(user);
      this.#rights.set(name, rights);
    }
    return rights;
  }

  /** Throws like `rightsOf`, and `permission-denied` if a user may not administer the cluster. */
  requireRoot(author: Author | undefined): void {
    if (!this.rightsOf(author).mayAdminister) throw new StoreError('permission-denied');
  }

  /** Calls `listener` after each change, also after a snapshot is installed. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Call `endChange` after one or several of the following changes. */
  setEnabled(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
  }

  setTokenKey(key: Uint8Array): void {
    this.#tokenKey = key;
    this.#changed.set(tokenKeyName, key);
  }

  /** Creates or changes a user. Throws `auth-limit`. */
  setUser(name: string, user: User): void {
    limit(this.#users, name);
    this.#users.set(name, user);
    const content = UserState.encode({ ...user, roles: [...user.roles] }).finish();
    this.#changed.set(`${userPrefix}${name}`, content);
  }

  removeUser(name: string): void {
    this.#users.delete(name);
    this.#changed.remove(`${userPrefix}${name}`);
  }

  /** Creates or changes a role. Throws `auth-limit`. */
  setRole(name: string, permissions: Permissions): void {
    limit(this.#roles, name);
    if (permissions.length > Math.max(entriesMax, this.#roles.get(name)?.length ?? 0)) {
      throw new StoreError('auth-limit');
    }
    this.#roles.set(name, permissions);
    const content = RoleState.encode({ permissions: [...permissions] }).finish();
    this.#changed.set(`${rolePrefix}${name}`, content);
  }

  removeRole(name: string): void {
    this.#roles.delete(name);
    this.#changed.remove(`${rolePrefix}${name}`);
  }

  /** Puts the changes since the last call into force, at this revision. */
  endChange(revision: number): void {
    this.#revision = revision;
    const settings = { isEnabled: this.#isEnabled, revision };
    this.#changed.set(settingsName, AuthSettings.encode(settings).finish());
    this.#tellListeners();
  }

  /** Replaces everything by what an engine's metadata says. Throws an EngineError `damaged`. */
  restore(facts: readonly Fact[]): void {
    this.#users.clear();
    this.#roles.clear();
    this.#isEnabled = false;
    this.#revision = 1;
    this.#tokenKey = null;
    this.#changed.take();
    for (const fact of facts) {
      try {
        this.#restoreEntry(fact);
      } catch (cause) {
        throw invalidMetadata(fact.name, cause);
      }
    }
    this.#tellListeners();
  }

  /** Returns and clears the uncommitted changes. The caller must commit them at once. */
  takeMetadata(): MetadataChanges {
    return this.#changed.take();
  }

  /** Everything as text, for digests. */
  description(): string {
    const sorted = <Value>(map: ReadonlyMap<string, Value>): readonly (readonly [string, Value])[] =>
      [...map].sort(([a], [b]) => (a < b ? -1 : 1));
    const roles = sorted(this.#roles).map(([name, permissions]) => [
      name,
      permissions.map((permission) =>
        Buffer.from(auth.Permission.encode(permission).finish()).toString('hex'),
      ),
    ]);
    const key = this.#tokenKey === null ? null : Buffer.from(this.#tokenKey).toString('hex');
    return JSON.stringify([this.#isEnabled, this.#revision, key, sorted(this.#users), roles]);
  }

  #restoreEntry({ name, content }: Fact): void {
    if (name === settingsName) {
      const settings = AuthSettings.decode(content);
      this.#isEnabled = settings.isEnabled;
      this.#revision = settings.revision;
    } else if (name === tokenKeyName) {
      this.#tokenKey = content;
    } else if (name.startsWith(userPrefix)) {
      this.#users.set(name.slice(userPrefix.length), UserState.decode(content));
    } else if (name.startsWith(rolePrefix)) {
      this.#roles.set(name.slice(rolePrefix.length), RoleState.decode(content).permissions);
    }
  }

  #grantedTo({ roles }: User): Rights {
    if (roles.includes(rootName)) return allRights;
    // A role imported from etcd can have invalid permissions. They grant nothing, as in etcd.
    const permissions = roles.flatMap((role) => this.#roles.get(role) ?? []).filter(isValidPermission);
    const rangesOf = (without: auth.Permission_Type): RangeSet =>
      new RangeSet(
        permissions
          .filter(({ permType }) => permType !== without)
          .map(({ key, rangeEnd }) => toKeyRange(key, rangeEnd)),
      );
    return new GrantedRights(rangesOf(auth.Permission_Type.WRITE), rangesOf(auth.Permission_Type.READ));
  }

  #tellListeners(): void {
    this.#rights.clear();
    for (const listener of this.#listeners) listener();
  }
}

/**
 * Throws `auth-limit` if there cannot be another entry, or if its name is too long. Existing entries always pass,
 * because those imported from etcd may exceed the limits.
 */
function limit(entries: ReadonlyMap<string, unknown>, name: string): void {
  if (entries.has(name)) return;
  if (entries.size >= entriesMax || Buffer.byteLength(name) > nameMaxBytes)
    throw new StoreError('auth-limit');
}

/** Users, roles and permissions, without the means to change them. */
export type StoreAuth = Pick<
  AuthTable,
  'isEnabled' | 'revision' | 'tokenKey' | 'users' | 'roles' | 'rightsOf' | 'requireRoot' | 'onChange'
>;
