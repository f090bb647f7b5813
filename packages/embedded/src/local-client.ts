import {
  type Connection,
  type Credentials,
  type MessageStream,
  type OperationConnection,
  Operations,
  sessionKey,
  tokenKey,
  toSessionMetadata,
  type UnaryAttempt,
  type UnaryResult,
} from '@quorate/client';
import { OperationMethod, operationsService } from '@quorate/protocol';
import type { IncomingCall, RunningServer } from '@quorate/server';
import { CallSignal } from './call-signal.ts';
import { failureOf, noAnswer } from './local-failure.ts';
import { LocalStream } from './local-stream.ts';
import { cutoffs } from './majority-cutoff.ts';
import type { Trouble } from './member-trouble.ts';
import { overdueIteration } from './overdue-iteration.ts';

/** So many gets are under way before further ones wait for a batch. A few are quicker alone. */
const loneGetsMax = 16;
const defaultTickMs = 100;

/** A member in this process, as its client sees it. */
export interface LocalMember {
  /** It has no methods while it waits to become a member. */
  readonly api: { readonly methods: RunningServer['methods'] | null };
  readonly name: string;
  trouble(): Trouble | null;
}

/** Calls the API of a member in the same process, without a socket. */
export class LocalConnection implements Connection, OperationConnection {
  /** A response of any size is welcome, because it is in this process already. */
  readonly responseMaxBytes = 0;
  /** The client may send one-round-trip writes to the other members, at their client URLs. */
  readonly reachesAllMembers = true;
  readonly isLocal = true;
  readonly #member: LocalMember;
  readonly #credentials: Credentials;
  readonly #closed = Promise.withResolvers<void>();
  /** Identifies this client to the member, whose limits count requests by connection. */
  readonly #caller = { whenClosed: this.#closed.promise };
  readonly #closing = new CallSignal();
  /** The writes that are made in one iteration share an entry of the log. */
  readonly #writes = new Operations(this);
  #writesUnderWay = 0;
  /** Batches of gets have their own stream, so that they never wait behind writes. */
  readonly #gets = new Operations(this);
  /** A batch counts as `loneGetsMax`. */
  #getsUnderWay = 0;
  /** Whether a get or a write has succeeded. */
  #hasServed = false;

  constructor(member: LocalMember, credentials: Credentials) {
    this.#member = member;
    this.#credentials = credentials;
  }

  get isReady(): boolean {
    return !this.#closing.aborted;
  }

  /** The first write does not wait for others. */
  get takesPutMany(): boolean {
    return this.#writesUnderWay > 0;
  }

  /**
   * The gets of a leader's function go alone, because its cutoff must end all of them and no others. So do all gets until the
   * member has served a request: it admits no stream before it has caught up, so it could not say in time why a batch fails.
   */
  get takesGetMany(): boolean {
    return this.#getsUnderWay >= loneGetsMax && this.#hasServed && cutoffs.getStore() === undefined;
  }

  condition(): { readonly member: string; readonly trouble: Trouble | null } {
    return { member: `member ${this.#member.name}`, trouble: this.#member.trouble() };
  }

  async connect(): ReturnType<Connection['connect']> {
    return this.isReady ? 'ready' : 'gave-up';
  }

  forgetFailure(): void {
    // A connection within the process never fails.
  }

  unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    const request = this.#ask(attempt);
    return cutoffs.getStore()?.limitRequest(request) ?? request;
  }

  #ask(attempt: UnaryAttempt): Promise<UnaryResult> {
    const { operation } = attempt;
    if (operation === null) return this.askAlone(attempt);
    const isGet = operation === OperationMethod.RANGE || operation === OperationMethod.GET_MANY;
    return isGet ? this.#get(attempt) : this.#write(attempt);
  }

  async #get(attempt: UnaryAttempt): Promise<UnaryResult> {
    const isBatch = attempt.operation === OperationMethod.GET_MANY;
    const count = isBatch ? loneGetsMax : 1;
    this.#getsUnderWay += count;
    try {
      if (!isBatch) return this.#noted(await this.askAlone(attempt));
      // The member notices a deadline only at its next tick, so it ends a call up to a quarter early. The stream takes off just a tenth.
      const timeoutMs = attempt.timeoutMs - Math.min(attempt.timeoutMs / 6, defaultTickMs);
      return await this.#gets.ask({ ...attempt, timeoutMs }, this.#credentials.token);
    } finally {
      this.#getsUnderWay -= count;
    }
  }

  async #write(attempt: UnaryAttempt): Promise<UnaryResult> {
    this.#writesUnderWay += 1;
    try {
      // The first write does not wait for others. Those that are made meanwhile travel together.
      if (this.#writesUnderWay === 1) return this.#noted(await this.askAlone(attempt));
      return await this.#writes.ask(attempt, this.#credentials.token);
    } finally {
      this.#writesUnderWay -= 1;
    }
  }

  #noted(result: UnaryResult): UnaryResult {
    this.#hasServed ||= result.ok;
    return result;
  }

  openStream(path: string, requireLeader: boolean): MessageStream {
    const fields = { 'quorate-bookmarks': 'true', ...(requireLeader && { hasleader: 'true' }) };
    return this.#open(path, fields, new CallSignal(this.#closing));
  }

  openOperations(token: string | null): MessageStream {
    const fields = token === null ? {} : { [tokenKey]: token };
    return this.#open(operationsService.methods.execute.path, fields, new CallSignal(this.#closing));
  }

  close(): void {
    this.#closing.abort();
    this.#closed.resolve();
  }

  /** Uses the present token. */
  async askAlone(attempt: UnaryAttempt): Promise<UnaryResult> {
    if (attempt.signal === undefined) return this.#askUntil(attempt, this.#closing);
    const own = new CallSignal(this.#closing, attempt.signal);
    try {
      return await this.#askUntil(attempt, own);
    } finally {
      own.leaveParents();
    }
  }

  async #askUntil(
    { path, body, timeoutMs, session }: UnaryAttempt,
    signal: CallSignal,
  ): Promise<UnaryResult> {
    const method = this.#member.api.methods?.get(path);
    if (method?.kind !== 'unary') return this.#askStream(path, body, timeoutMs, signal);
    const fields = session === null ? {} : { [sessionKey]: toSessionMetadata(session) };
    try {
      return { ok: true, body: await method.invoke(body, this.#call(signal, timeoutMs, fields)) };
    } catch (error) {
      return { ok: false, failure: failureOf(error) };
    } finally {
      const overdue = overdueIteration();
      if (overdue !== null) await overdue;
    }
  }

  /** Sends one request to a method that takes a stream of them, and waits for its answer: so a lease is renewed. */
  async #askStream(
    path: string,
    body: Uint8Array,
    timeoutMs: number,
    signal: CallSignal,
  ): Promise<UnaryResult> {
    // A stream has no deadline of its own.
    const timeout = AbortSignal.timeout(Math.ceil(timeoutMs));
    const stream = this.#open(path, {}, new CallSignal(signal, timeout));
    stream.send(body);
    stream.end();
    const answer = await stream.messages().next();
    stream.cancel();
    if (answer.done !== true) return { ok: true, body: answer.value };
    // The member takes the end of the time for a cancellation, after which the client would not retry.
    return { ok: false, failure: timeout.aborted ? noAnswer() : (answer.value ?? noAnswer()) };
  }

  #open(path: string, fields: Readonly<Record<string, string>>, signal: CallSignal): LocalStream {
    const { methods } = this.#member.api;
    return new LocalStream(methods && methods.get(path), path, this.#call(signal, null, fields), signal);
  }

  #call(
    signal: CallSignal,
    timeoutMs: number | null,
    fields: Readonly<Record<string, string>>,
  ): IncomingCall {
    const { token } = this.#credentials;
    const all = token === null ? fields : { [tokenKey]: token, ...fields };
    // By the user agent a member that is not ready knows that this client retries, and does not let it wait.
    const metadata = (name: string): string | null => {
      if (name === 'user-agent') return 'quorate-client';
      if (name === 'quorate-in-process') return 'true';
      if (name === 'quorate-process') return String(process.pid);
      // This member is always the right one. The client needs its history id for the writes that it sends to the others.
      return name === 'quorate-history' ? '0' : (all[name] ?? null);
    };
    return { signal, timeoutMs, connection: this.#caller, metadata };
  }
}
