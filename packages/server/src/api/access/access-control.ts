import assert from 'node:assert/strict';
import { StoreError } from '@quorate/kv';
import type { Author } from '@quorate/protocol';
import { type Call, type Clock, ReplicaError, type Timer } from '@quorate/replica';
import type { Tokens } from '../../authentication/token-issuer.ts';
import type { ApiError } from '../api-error.ts';
import type { IncomingCall } from '../call-context.ts';
import { authFailure } from '../error-table.ts';
import type { Member } from '../member.ts';
import type { StreamContext } from '../stream-context.ts';
import { type AccessRule, accessRules } from './access-rules.ts';

export type AccessControlOptions = {
  readonly member: Pick<Member, 'store' | 'linearize'>;
  readonly tokens: Pick<Tokens, 'verify'>;
  readonly clock: Clock;
  /** The name in the certificate of a client, if it was verified. */
  readonly certifiedNameOf: (connection: IncomingCall['connection']) => string | null;
};

/** The part of a call that says who calls. */
type Caller = Pick<IncomingCall, 'metadata' | 'connection' | 'login'>;

type OpenStream = { readonly rule: AccessRule; readonly token: string | null };

/** How often the tokens of open streams are looked at again. */
const sweepIntervalMs = 5_000;
/** The most strangers whose calls wait until this member has caught up. Others are refused at once. */
export const waitingStrangersMax = 64;

/**
 * Decides who may call which method, for every way into the member: gRPC, JSON, Quorate's own protocol, and clients in
 * the same process. Which keys a user may read and write is decided by the state machine, in whose log the permissions
 * are.
 *
 * This member may not have applied the latest permissions yet, so it catches up before it refuses a user. For a stranger it
 * does so only if it can, and for few at a time.
 */
export class AccessControl {
  readonly #options: AccessControlOptions;
  readonly #streams = new Map<StreamContext, OpenStream>();
  readonly #unsubscribe: () => void;
  /** Whether this member has caught up with the cluster since it started. */
  #hasCaughtUp = false;
  #waitingStrangers = 0;
  #sweepTimer: Timer | null = null;

  constructor(options: AccessControlOptions) {
    this.#options = options;
    this.#unsubscribe = options.member.store.auth.onChange(() => {
      // The state machine is in the middle of a command.
      queueMicrotask(() => this.#endForbidden());
    });
  }

  /** The member has applied everything that was committed when it started. */
  caughtUp(): void {
    this.#hasCaughtUp = true;
  }

  /** Whether nobody has to log in for this method, as far as this member knows. Then a call needs no `admit`. */
  isOpen(path: string): boolean {
    const { needs, knowing } = ruleOf(path);
    return needs === 'nothing' || (!this.#isEnabled && this.#hasCaughtUp && knowing !== 'latest');
  }

  /**
   * Rejects with an ApiError if users must log in and the caller is a stranger: it has no valid token or certificate.
   * Called before the request is decoded, which may take a hundred times its size. `call` limits the time.
   */
  async refuseStranger(path: string, caller: Caller, call: Call): Promise<void> {
    const isStranger = async (): Promise<boolean> =>
      this.#isEnabled && (await this.#identify(caller)) === null;
    if (ruleOf(path).needs === 'nothing' || !(await isStranger())) return;
    if (this.#waitingStrangers >= waitingStrangersMax) throw refusalOf(caller);
    // Authentication may just have been turned off, or the key for tokens may be new.
    this.#waitingStrangers += 1;
    try {
      await this.#catchUp(call);
    } catch (error) {
      // Without a leader, what this member knows must do.
      if (!(error instanceof ReplicaError)) throw error;
    } finally {
      this.#waitingStrangers -= 1;
    }
    if (await isStranger()) throw refusalOf(caller);
  }

  /**
   * Finds out who makes a call, and sets its `author` unless nobody has to log in for it. Rejects with an ApiError or a
   * StoreError if the call is refused. `call` limits the time.
   */
  async admit(path: string, caller: Caller & { author: Author | undefined }, call: Call): Promise<void> {
    const rule = ruleOf(path);
    if (rule.needs === 'nothing') return;
    if (rule.knowing === 'latest' || (rule.knowing === 'start' && !this.#hasCaughtUp))
      await this.#catchUp(call);
    if (!this.#isEnabled) return;
    const author = await this.#identify(caller);
    if (author === null) throw refusalOf(caller);
    // The user may be newer than the latest command that this member has applied.
    if (author.revision > this.#options.member.store.auth.revision) await this.#catchUp(call);
    caller.author = author;
    try {
      this.#check(rule, author);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      await this.#catchUp(call);
      this.#check(rule, author);
    }
  }

  /**
   * Does the same for a stream, and ends it when its user may no longer have it. The returned function must be called
   * when the stream is over.
   */
  async admitStream(path: string, context: StreamContext): Promise<() => void> {
    await this.admit(path, context, context.call());
    this.#streams.set(context, { rule: ruleOf(path), token: tokenOf(context) });
    this.#sweepTimer ??= this.#sweepLater();
    return () => {
      this.#streams.delete(context);
    };
  }

  close(): void {
    this.#unsubscribe();
    this.#sweepTimer?.cancel();
    this.#sweepTimer = null;
  }

  get #isEnabled(): boolean {
    return this.#options.member.store.auth.isEnabled;
  }

  async #catchUp(call: Call): Promise<void> {
    await this.#options.member.linearize(call, () => []);
    this.caughtUp();
  }

  /** Null for a stranger. */
  async #identify(caller: Caller): Promise<Author | null> {
    const { tokens, member, certifiedNameOf } = this.#options;
    if (caller.login !== undefined) return caller.login;
    const token = tokenOf(caller);
    if (token === null) {
      const user = certifiedNameOf(caller.connection);
      return user === null ? null : { user, revision: member.store.auth.revision };
    }
    const claims = await tokens.verify(token);
    return claims?.user === '' ? null : claims;
  }

  #check(rule: AccessRule, author: Author | undefined): void {
    const { auth } = this.#options.member.store;
    if (rule.needs === 'login') auth.rightsOf(author);
    else if (rule.needs === 'root') auth.requireRoot(author);
  }

  #endForbidden(): void {
    for (const [context, { rule }] of this.#streams) {
      try {
        this.#check(rule, context.author);
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        // Clients open the stream again, and learn then what they may no longer do.
        context.fail(authFailure('login-ended'));
      }
    }
  }

  #sweepLater(): Timer {
    return this.#options.clock.setTimer(sweepIntervalMs, () => {
      this.#sweepTimer = this.#streams.size === 0 ? null : this.#sweepLater();
      for (const [context, { token }] of this.#streams) {
        if (context.author !== undefined && token !== null) void this.#endOutdated(context, token);
      }
    });
  }

  /** An open stream counts as a use of its token. A token with a fixed end ends its streams. */
  async #endOutdated(context: StreamContext, token: string): Promise<void> {
    if ((await this.#options.tokens.verify(token)) === null) context.fail(authFailure('login-ended'));
  }
}

function ruleOf(path: string): AccessRule {
  const rule = accessRules.get(path);
  assert(rule !== undefined, `it is declared who may call ${path}`);
  return rule;
}

function refusalOf(stranger: Caller): ApiError {
  return authFailure(tokenOf(stranger) === null ? 'not-logged-in' : 'invalid-token');
}

/** Like etcd, accepts a token as `token`, or as `authorization` with or without `Bearer`. */
function tokenOf(caller: Caller): string | null {
  const token = caller.metadata('token') ?? caller.metadata('authorization');
  return token === null ? null : token.replace(/^bearer +/i, '');
}
