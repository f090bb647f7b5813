import type { Clock } from '../clock.ts';
import type { Credentials } from '../transport/connection.ts';
import { QuorateError } from '../quorate-error.ts';
import { asProgram } from '../diagnostics/call-context.ts';

/** The user for whom a client makes its calls. */
export type UserOptions = {
  readonly name: string;
  /**
   * The password, or a function that returns it. The function is called for each login, so the password can change
   * while the client runs. If the function fails or takes longer than the client's `timeoutMs`, the client retries each
   * request until that request times out.
   */
  readonly password: string | (() => string | Promise<string>);
};

/** Exchanges a name and a password for a token. Resolves to null if authentication is off. */
export type Authenticate = (name: string, password: string) => Promise<string | null>;

/** How many times a call or a stream may log in again after a refused token. One more refusal is then an error. */
export const loginsMax = 4;

/** Keeps the token of the client's user. All calls share one login. */
export class Login implements Credentials {
  /**
   * The id of the cluster that requests are meant for, or 0n for any. `ClusterGuard` sets it from the members' answers.
   */
  clusterId = 0n;
  /**
   * The history id that requests are meant for (see `Credentials.historyId`). Like `clusterId`, this field is set by
   * `ClusterGuard`.
   */
  historyId: bigint | undefined = undefined;
  readonly #user: UserOptions | null;
  readonly #clock: Clock;
  /** The timeout of the password callback. */
  readonly #patienceMs: number;
  #stopAsking: (() => void) | null = null;
  #token: string | null = null;
  #isReady: boolean;
  #running: Promise<QuorateError | null> | null = null;

  /** Throws `invalid-argument` if the name or the password is missing. */
  constructor(user: UserOptions | null, clock: Clock, patienceMs: number) {
    if (user !== null) check(user);
    this.#user = user;
    this.#clock = clock;
    this.#patienceMs = patienceMs;
    this.#isReady = user === null;
  }

  get token(): string | null {
    return this.#token;
  }

  get hasUser(): boolean {
    return this.#user !== null;
  }

  /** Whether calls can be made: there is a token, or none is needed as far as the client knows. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** Whether the login is waiting for the password callback. */
  get isAsking(): boolean {
    return this.#stopAsking !== null;
  }

  /** Logs in, or waits for the login that is under way. Resolves to null on success, and to the error on failure. */
  renew(authenticate: Authenticate): Promise<QuorateError | null> {
    this.#running ??= this.#run(authenticate).finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  /** Records that a member has refused this token. Returns false if the client has no user to log in with. */
  refused(token: string | null): boolean {
    if (this.#user === null) return false;
    if (token === this.#token) {
      // Drop the token: etcd refuses even a login request that carries an expired token.
      this.#token = null;
      this.#isReady = false;
    }
    return true;
  }

  /** Stops waiting for the password callback. */
  close(): void {
    this.#stopAsking?.();
  }

  async #run(authenticate: Authenticate): Promise<QuorateError | null> {
    if (this.#user === null) return null;
    const { name, password } = this.#user;
    try {
      const text = typeof password === 'string' ? password : await this.#ask(name, password);
      this.#token = await authenticate(name, text);
    } catch (error) {
      if (error instanceof QuorateError) return error;
      return new QuorateError('invalid-argument', `${name} cannot log in: ${String(error)}`, {
        cause: error,
      });
    }
    this.#isReady = true;
    return null;
  }

  /** Calls the password callback with a timeout, because a hung callback would block all later logins. */
  async #ask(name: string, password: () => string | Promise<string>): Promise<string> {
    let cancelTimer = (): void => undefined;
    try {
      return await new Promise((resolve, reject) => {
        const fail = (problem: string, cause?: unknown): void => {
          const message = `the function for the password of ${name} ${problem}`;
          reject(new QuorateError('no-password', message, { cause }));
        };
        const take = (answer: unknown): void => {
          if (typeof answer === 'string' && answer !== '') resolve(answer);
          else fail('returned none');
        };
        cancelTimer = this.#clock.setTimer(this.#patienceMs, () => fail('took too long'));
        this.#stopAsking = () => fail('had not answered when the client was closed');
        const asked = Promise.resolve().then(() => asProgram(password));
        void asked.then(take, (cause: unknown) => fail('has failed', cause));
      });
    } finally {
      cancelTimer();
      this.#stopAsking = null;
    }
  }
}

/**
 * Checks that the user has a name and a password. The types do not ensure that, because a program may pass an unset
 * environment variable.
 */
function check({ name, password }: { readonly name: unknown; readonly password: unknown }): void {
  if (typeof name !== 'string' || name === '') {
    throw new QuorateError('invalid-argument', 'user.name is missing');
  }
  if (typeof password === 'function' || (typeof password === 'string' && password !== '')) return;
  throw new QuorateError('invalid-argument', `the password of ${name} is missing`);
}
