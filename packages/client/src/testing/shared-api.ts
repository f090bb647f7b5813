import assert from 'node:assert/strict';
import type { ApiMethod, IncomingCall } from '@quorate/api';
import { soloApi, SoloMember } from '@quorate/api/testing';
import {
  auth as permissions,
  authService,
  AuthUserAddRequest,
  type Codec,
  kvService,
  sessionsService,
} from '@quorate/protocol';
import { toWireRange } from '../keys/key-range.ts';
import { toPutRequest } from '../keys/operation.ts';
import { testPrefix, testUser } from './test-namespace.ts';

const auth = authService.methods;

/**
 * The real API and state machine, without consensus, which all members of a fake cluster share. Its timers never fire, so
 * leases and client sessions last until a test ends them.
 */
export class SharedApi {
  /** Without client sessions the members are like etcd's. */
  readonly hasSessions: boolean;
  /** The cluster id in the responses. */
  clusterId = 0xc1n;
  /** The user whom the members take a client without a token for, as if its certificate named that user. */
  certifiedName: string | null = null;
  /** The users who have logged in, in order. */
  readonly logins: string[] = [];
  #nowMs = 0;
  readonly #member = new SoloMember({
    monotonicMs: () => this.#nowMs,
    wallMs: () => this.#nowMs,
    setTimer: () => ({ cancel: () => undefined }),
    defer: (callback) => void setImmediate(callback),
  });
  readonly #api = soloApi(this.#member, { certifiedNameOf: () => this.certifiedName });
  readonly store = this.#member.store;

  constructor({ hasSessions = false } = {}) {
    this.hasSessions = hasSessions;
  }

  /** How many leases were asked for. */
  get leases(): number {
    return this.#member.proposals.filter(({ body }) => body.$case === 'leaseGrant').length;
  }

  method<Kind extends ApiMethod['kind']>(path: string, kind: Kind): ApiMethod & { readonly kind: Kind } {
    const method = this.#api.methods.get(path);
    assert.equal(method?.kind, kind);
    return method as ApiMethod & { readonly kind: Kind };
  }

  /** Makes a call as `root`, which no member notices. */
  async call<Request, Response>(
    method: { readonly path: string; readonly request: Codec<Request>; readonly response: Codec<Response> },
    request: Request,
  ): Promise<Response> {
    const login = { user: 'root', revision: this.store.auth.revision };
    const call = { ...incomingCall(() => null), login };
    const body = method.request.encode(request).finish();
    return method.response.decode(await this.method(method.path, 'unary').invoke(body, call));
  }

  /** Writes a key of its own until the store has this revision. */
  async advanceTo(revision: number): Promise<void> {
    while (this.store.revision < revision) await this.call(kvService.methods.put, toPutRequest('~', '', {}));
  }

  /** Adds `root`, and a user who may do everything. */
  async addUser(name: string, password: string): Promise<void> {
    await this.call(auth.roleAdd, { name: 'root' });
    for (const user of [
      { name: 'root', options: { noPassword: true } },
      { name, password },
    ]) {
      await this.call(auth.userAdd, AuthUserAddRequest.create(user));
      await this.call(auth.userGrantRole, { user: user.name, role: 'root' });
    }
  }

  /** When tests run in a namespace, takes every client for a user who may touch nothing else. It needs no login. */
  async confineToTestNamespace(): Promise<void> {
    if (testPrefix === '' || this.store.auth.isEnabled) return;
    for (const name of ['root', testUser]) {
      await this.call(auth.roleAdd, { name });
      await this.call(auth.userAdd, AuthUserAddRequest.create({ name, options: { noPassword: true } }));
      await this.call(auth.userGrantRole, { user: name, role: name });
    }
    const perm = { permType: permissions.Permission_Type.READWRITE, ...toWireRange({ prefix: testPrefix }) };
    await this.call(auth.roleGrantPermission, { name: testUser, perm });
    await this.requireLogins(true);
    this.certifiedName = testUser;
  }

  async requireLogins(isRequired: boolean): Promise<void> {
    await this.call(isRequired ? auth.authEnable : auth.authDisable, {});
  }

  expireTokens(): void {
    this.#nowMs += 3_600_000;
  }

  /** Ends all client sessions, as after a long silence of their clients. */
  async expireSessions(): Promise<void> {
    for (const { body } of this.#member.proposals.slice()) {
      if (body.$case === 'openSession')
        await this.call(sessionsService.methods.close, { session: body.openSession.id });
    }
  }
}

export function incomingCall(
  metadata: IncomingCall['metadata'],
  { signal } = new AbortController(),
): IncomingCall {
  return { timeoutMs: null, signal, connection: {}, metadata };
}
