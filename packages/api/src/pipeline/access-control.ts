import { StoreError } from '@quorate/kv';
import type { Author } from '@quorate/protocol';
import type { Call, Clock, Timer } from '@quorate/replica';
import { isLoopback } from '../auth/client-network.ts';
import type { Tokens } from '../auth/token-issuer.ts';
import type { IncomingCall } from '../calls/call-context.ts';
import type { Connection } from '../calls/fair-pool.ts';
import { authFailure } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { catchUpBeforeRefusal, catchUpWithoutData, tryToCatchUp } from '../catch-up.ts';
import type { AccessRule } from '../rules.ts';

export type AccessControlOptions = {
  readonly member: Pick<Member, 'store' | 'linearize' | 'propose' | 'status' | 'clock'>;
  readonly tokens: Pick<Tokens, 'verify'>;
  readonly clock: Clock;
  /** The name in the certificate of a client, if it was verified. */
  readonly certifiedNameOf: (connection: IncomingCall['connection']) => string | null;
  /** Whether the member admits other hosts only if they log in, because it demands no certificate. Default false. */
  readonly needsLoginFromNetwork?: boolean | undefined;
};

/** The part of a call that identifies the caller. */
type Caller = Pick<IncomingCall, 'metadata' | 'connection' | 'login'>;

/** `token` is null if the stream has none, or if it has expired. */
type OpenStream = { readonly rule: AccessRule; token: string | null };

/** A caller who is identified by a client certificate. A user of that name need not exist. */
type CertifiedAuthor = Author & { readonly isCertified: true };

/** How often the tokens of open streams are verified again. */
const sweepIntervalMs = 5_000;

/**
 * Decides who may call which method, for every way into the member: gRPC, JSON, Quorate's own protocol, and clients in
 * the same process. The state machine, which holds the permissions, decides which keys a user may read and write.
 *
 * This member may not have applied the latest permissions yet, so it catches up before it refuses a user or an
 * anonymous caller. Methods whose rule says `knowing: 'anything'` refuse an anonymous caller at once.
 *
 * While a member demands neither a certificate nor a login, it is in protected mode, and serves only callers from a
 * loopback address.
 */
export class AccessControl {
  readonly #options: AccessControlOptions;
  readonly #streams = new Map<StreamContext, OpenStream>();
  readonly #unsubscribe: () => void;
  /** Whether this member has caught up with the cluster since it started. */
  #hasCaughtUp = false;
  #sweepTimer: Timer | null = null;

  constructor(options: AccessControlOptions) {
    this.#options = options;
    this.#unsubscribe = options.member.store.auth.onChange(() => {
      // Defer the check, because the state machine is in the middle of a command.
      void Promise.resolve().then(() => this.#endForbidden());
    });
  }

  /** The member has applied everything that was committed when it started. */
  caughtUp(): void {
    this.#hasCaughtUp = true;
  }

  /** False until the member has caught up, because it may not know yet that authentication is enabled. */
  get isInProtectedMode(): boolean {
    return this.#options.needsLoginFromNetwork === true && !this.#isEnabled && this.#hasCaughtUp;
  }

  /** Whether protected mode refuses this connection now. */
  shutsOut(connection: Connection): boolean {
    return this.isInProtectedMode && !isLoopback(connection.remoteAddress);
  }

  /** Whether protected mode would refuse this connection if authentication were disabled. */
  needsLogin(connection: Connection): boolean {
    return this.#options.needsLoginFromNetwork === true && !isLoopback(connection.remoteAddress);
  }

  /** Whether this call needs no login, as far as this member knows. If so, `identify` and `authorize` do nothing. */
  isOpen({ needs, knowing }: AccessRule, connection: Connection): boolean {
    if (this.#isEnabled || !this.#hasCaughtUp) return needs === 'nothing';
    return !this.needsLogin(connection) && (needs === 'nothing' || knowing !== 'latest');
  }

  /**
   * Authenticates a caller and sets its `author`, unless the method needs no login. Rejects with an ApiError if the
   * caller has no valid token or certificate, or if protected mode refuses it. `call` supplies the deadline.
   */
  async identify(
    rule: AccessRule,
    caller: Caller & { author: Author | undefined },
    call: Call,
  ): Promise<void> {
    // Authentication may just have been enabled at another member.
    const isShutOut = this.#refuses(rule, caller);
    if (isShutOut && rule.knowing === 'anything') await this.#tryToCatchUp(call);
    if (rule.needs === 'nothing') return this.#protect(rule, caller);
    // A member that was restarted without a majority never catches up. If authentication is enabled, it falls back on
    // its local user table.
    if (rule.knowing === 'start' && !this.#hasCaughtUp && this.#isEnabled) await this.#tryToCatchUp(call);
    // An anonymous caller must not be refused if authentication has just been turned off.
    const isInDoubt = this.#isEnabled ? this.#isAnonymous(caller) : !this.#hasCaughtUp || isShutOut;
    if (rule.knowing === 'latest' || (rule.knowing === 'start' && isInDoubt)) await this.#catchUp(call);
    if (this.#isEnabled) caller.author = await this.#authorOf(rule, caller, call);
    else this.#protect(rule, caller);
  }

  /**
   * Whether a call was refused, without effect, because this member learned only during the call that authentication is
   * enabled. The caller has not been identified in that case.
   */
  hasMissedLogin(author: Author | undefined, error: unknown): boolean {
    return author === undefined && error instanceof StoreError && error.code === 'auth-revision-old';
  }

  /** Rejects with a StoreError if the author that `identify` has found may not call the method. */
  async authorize(rule: AccessRule, author: Author | undefined, call: Call): Promise<void> {
    await catchUpBeforeRefusal(this.#options.member, call, () => this.#check(rule, author));
  }

  /** Like `authorize`, for a stream. Until `forget` is called, it also ends the stream if its user loses access. */
  async authorizeStream(rule: AccessRule, context: StreamContext): Promise<void> {
    await this.authorize(rule, context.author, context.call());
    // Authentication may have been disabled since `identify`.
    this.#protect(rule, context);
    this.#streams.set(context, { rule, token: tokenOf(context) });
    this.#sweepTimer ??= this.#sweepLater();
  }

  forget(context: StreamContext): void {
    this.#streams.delete(context);
  }

  close(): void {
    this.#unsubscribe();
    this.#sweepTimer?.cancel();
    this.#sweepTimer = null;
  }

  get #isEnabled(): boolean {
    return this.#options.member.store.auth.isEnabled;
  }

  #refuses({ isProbe }: AccessRule, { connection }: Caller): boolean {
    return isProbe !== true && this.shutsOut(connection);
  }

  #protect(rule: AccessRule, caller: Caller): void {
    if (this.#refuses(rule, caller)) throw authFailure('protected-mode');
  }

  async #catchUp(call: Call): Promise<void> {
    await catchUpWithoutData(this.#options.member, call);
    this.caughtUp();
  }

  async #tryToCatchUp(call: Call): Promise<void> {
    if (await tryToCatchUp(this.#options.member, call)) this.caughtUp();
  }

  #isAnonymous(caller: Caller): boolean {
    const hasLoggedIn = caller.login !== undefined || tokenOf(caller) !== null;
    return !hasLoggedIn && this.#options.certifiedNameOf(caller.connection) === null;
  }

  async #authorOf(rule: AccessRule, caller: Caller, call: Call): Promise<Author | CertifiedAuthor> {
    const { tokens, member, certifiedNameOf } = this.#options;
    const { auth } = member.store;
    if (caller.login !== undefined) return caller.login;
    const token = tokenOf(caller);
    if (token === null) {
      const user = certifiedNameOf(caller.connection);
      if (user === null) throw authFailure('not-logged-in');
      return { user, revision: auth.revision, isCertified: true };
    }
    const hadKey = auth.tokenKey !== null;
    let claims = await tokens.verify(token);
    // The key for tokens, or the user, may be newer than the latest command that this member has applied.
    if (claims === null ? !hadKey : claims.revision > auth.revision) {
      if (rule.knowing !== 'anything') await this.#catchUp(call);
      // The client then logs in again at this member, which checks the password against its local user table.
      else if (!(await tryToCatchUp(member, call))) throw authFailure('invalid-token');
      claims ??= await tokens.verify(token);
    }
    if (claims === null || claims.user === '') throw authFailure('invalid-token');
    return claims;
  }

  #check(rule: AccessRule, author: Author | undefined): void {
    const { auth } = this.#options.member.store;
    const isCertified = author !== undefined && 'isCertified' in author;
    if (rule.needs === 'nothing' || (rule.takesAnyCertificate === true && isCertified)) return;
    // A login ends with its user. The state machine cannot tell it from a certificate, and denies the permission.
    if (auth.isEnabled && author !== undefined && !isCertified && !auth.users.has(author.user))
      throw new StoreError('auth-revision-old');
    if (rule.needs === 'root') auth.requireRoot(author);
    else auth.rightsOf(author);
  }

  #endForbidden(): void {
    for (const [context, { rule }] of this.#streams) {
      if (this.#refuses(rule, context)) context.fail(authFailure('login-ended'));
      try {
        this.#check(rule, context.author);
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        // Clients reopen the stream, and learn then which permission they have lost.
        context.fail(authFailure('login-ended'));
      }
    }
  }

  #sweepLater(): Timer {
    return this.#options.clock.setTimer(sweepIntervalMs, () => {
      this.#sweepTimer = this.#streams.size === 0 ? null : this.#sweepLater();
      for (const [context, stream] of this.#streams) void this.#useToken(context, stream);
    });
  }

  /** An open stream counts as a use of its token, which keeps a simple token valid. */
  async #useToken(context: StreamContext, stream: OpenStream): Promise<void> {
    if (context.author === undefined || stream.token === null) return;
    if ((await this.#options.tokens.verify(stream.token)) !== null) return;
    stream.token = null;
    if (stream.rule.endsWithToken === true) context.fail(authFailure('login-ended'));
  }
}

/** Like etcd, accepts a token as `token`, or as `authorization` with or without `Bearer`. */
function tokenOf(caller: Caller): string | null {
  const token = caller.metadata('token') ?? caller.metadata('authorization');
  return token === null ? null : token.replace(/^bearer +/i, '');
}
