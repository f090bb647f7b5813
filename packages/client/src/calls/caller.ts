import { nextTick } from 'node:process';
import {
  clusterService,
  type Compare,
  kvService,
  leaseService,
  type Member,
  type TxnRequest,
  type TxnResponse,
} from '@quorate/protocol';
import { cancelled, QuorateError, rejected } from '../quorate-error.ts';
import { CallLimiter } from './call-limiter.ts';
import type { CallOptions } from './call-options.ts';
import type { Settings } from '../client-options.ts';
import { ClientSessions } from './client-sessions.ts';
import type { MemberLister } from '../endpoints/discovery.ts';
import { DirectWrites } from './direct-writes.ts';
import { FullDatabase } from './full-database.ts';
import { PreparedCall, type TimeLimit, timeLimitOf, type UnaryCall } from './prepared-call.ts';
import type { UnaryMethod } from '../transport/ask-once.ts';
import { renewalPath } from '../transport/first-answer.ts';
import { attemptWithLogin, tryUntilDone } from './retries.ts';
import { type EndedAttempt, Sender } from './sender.ts';
import { Scope } from './scope.ts';
import { WatchStarts } from './watch-starts.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import { type Span, writtenKeysOf } from '../sessions/written-keys.ts';
import type { CallEnd } from '../waiting/admission-queue.ts';

/** Writes that are buffered until the end of the event loop's iteration, to be sent as a batch. */
export type HeldWrites = { sendIndividually(): void };

/** The fields of a call that `Caller.end` needs. `path` is absent for a put that was sent in a batch. */
type EndedCall = Pick<PreparedCall, 'writeId' | 'ticket'> & { readonly path?: string };

const txnPath = kvService.methods.txn.path;
const revokePath = leaseService.methods.leaseRevoke.path;

/**
 * Runs a call from start to finish: acquires a concurrency slot, gives a write its id in the client session, and makes
 * the attempts.
 */
export class Caller implements MemberLister {
  readonly settings: Settings;
  readonly sender: Sender;
  readonly limiter: CallLimiter;
  readonly sessions: ClientSessions;
  /**
   * The `Caller` of the top-level client, shared by all namespaces of that client. Keys that are passed to `root` must
   * already include any namespace prefix.
   */
  readonly root: Caller;
  readonly scope: Scope;
  readonly watchStarts: WatchStarts;
  /**
   * The puts that are buffered for the next batch. They are sent before any other write starts, so that the other write
   * cannot overtake them.
   */
  heldWrites: HeldWrites | null = null;
  readonly #full: FullDatabase;
  /** Lease renewals have their own slots. If they queued behind other calls, a busy process could lose its leases. */
  readonly #renewals: CallLimiter;

  /** `parent` is given for the `Caller` of a namespace, which shares the parent's sender, limiters and sessions. */
  constructor(settings: Settings, parent?: Caller) {
    this.settings = settings;
    this.root = parent?.root ?? this;
    this.scope = new Scope(parent?.scope ?? null);
    this.sender = parent?.sender ?? new Sender(settings, this);
    this.limiter =
      parent?.limiter ?? new CallLimiter(settings.callsMax, settings.queuedCallsMax, settings.clock);
    this.sessions = parent?.sessions ?? new ClientSessions(this.sender);
    this.watchStarts = parent?.watchStarts ?? new WatchStarts(this.sender);
    this.#full = parent === undefined ? new FullDatabase(this.sender) : parent.#full;
    this.#renewals =
      parent === undefined
        ? new CallLimiter(settings.callsMax, settings.queuedCallsMax, settings.clock)
        : parent.#renewals;
  }

  get isClosed(): boolean {
    return this.sender.pauses.isClosed;
  }

  /** Returns the key as stored, including the namespace prefix if there is one. */
  wholeKey(key: Uint8Array): Uint8Array {
    return key;
  }

  wholeRange(range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): Span {
    return range;
  }

  /** Marks the comparison's key as a full key, so that no namespace adds its prefix to the key. */
  pin({ wire }: { readonly wire: Compare }): { readonly wire: Compare } {
    const pinned = { ...wire, hasWholeKey: true };
    return { wire: pinned };
  }

  /** Makes a call that is always safe to retry. The call goes to the leader if the leader is known. */
  read<Request extends object, Response extends object>(
    method: UnaryMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    return this.call({ method, request, kind: 'read', to: 'leader' }, options);
  }

  /**
   * Lists the cluster's members with a linearizable read, because a member that is cut off or removed has an old list.
   */
  async listMembers(): Promise<readonly Member[]> {
    return (await this.read(clusterService.methods.memberList, { linearizable: true }, {})).members;
  }

  /** Sends a write with an id from the client session. The cluster uses that id to recognize a retry as a duplicate. */
  write<Request extends object, Response extends object>(
    method: UnaryMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    return this.call({ method, request, kind: 'session-write', to: 'leader' }, options);
  }

  /** Rejects only with a QuorateError. */
  call<Request extends object, Response extends object>(
    call: UnaryCall<Request, Response>,
    options: CallOptions,
  ): Promise<Response> {
    return this.callFor(call, options, itself);
  }

  /**
   * Like `call`, but resolves to `toResult(response)`.
   *
   * This is deliberately not an async function. Nearly every call succeeds at its first attempt. A suspended async
   * function takes more memory than the call itself, and the garbage collector would copy that memory for thousands of
   * calls in flight.
   */
  callFor<Request extends object, Response extends object, Result>(
    unary: UnaryCall<Request, Response>,
    options: CallOptions,
    toResult: (response: Response) => Result,
  ): Promise<Result> {
    try {
      const call = this.prepare(unary, options);
      const wait =
        call.path === renewalPath
          ? this.#renewals.acquire(call, call.signal)
          : call.path === revokePath
            ? this.#admitRevocation(call)
            : this.admit(call.ticket, call, call.signal);
      const direct = call.path === txnPath && unary.kind !== 'read' ? DirectWrites.of(this) : null;
      const finish =
        direct === null
          ? toResult
          : (response: Response): Result => {
              for (const writes of direct)
                writes.noteTransaction(unary.request as TxnRequest, response as TxnResponse);
              return toResult(response);
            };
      return wait === null ? this.begin(call, finish) : wait.then(() => this.begin(call, finish));
    } catch (error) {
      return rejected(error);
    }
  }

  /**
   * Encodes the request. A write to keys also enters the queue that orders writes, so `admit` must be called next.
   * Throws `invalid-argument`, `cancelled` or `request-too-large`.
   */
  prepare<Request extends object, Response extends object>(
    unary: UnaryCall<Request, Response>,
    options: CallOptions,
  ): PreparedCall<Response, Request> {
    const signal = options.signal ?? undefined;
    const limit = timeLimitOf(options, this.settings);
    if (signal?.aborted === true) throw cancelled(signal, 'none');
    const call = new PreparedCall(unary, limit, signal, this.settings.requestMaxBytes);
    const spans = unary.kind === 'read' ? null : writtenKeysOf(call.path, unary.request);
    if (spans === null) return call;
    call.ticket = this.sender.order.enter(spans);
    DirectWrites.of(this)?.forEach((writes) => writes.noteRequest(call.path, unary.request));
    return call;
  }

  /**
   * Waits until a call may start, and acquires its concurrency slot. Returns null if there is no need to wait.
   *
   * A call without a `ticket` waits only for a slot. A write with a `ticket` waits for these, in order:
   * 1. Earlier writes to its keys. This wait comes first, so that the writes to a hot key do not take all slots.
   * 2. A slot.
   * 3. A start revision for each watch on its keys that this client is still opening. Without one, the watch could
   *    miss the write.
   * 4. Room in the `WriteWindow`, which limits the writes in flight during overload.
   */
  admit(ticket: WriteTicket | null, limit: TimeLimit, signal: AbortSignal | undefined): Promise<void> | null {
    if (ticket === null) return this.limiter.acquire(limit, signal);
    const behind = ticket.blocker === null ? null : this.sender.order.admit(ticket, limit, signal);
    const wait =
      behind === null
        ? this.#acquireSlot(ticket, limit, signal)
        : behind.then(() => this.#acquireSlot(ticket, limit, signal));
    if (wait === undefined) return null;
    return wait.catch((error: unknown) => {
      this.sender.order.leave(ticket, 'unserved');
      throw error;
    });
  }

  /**
   * Like `admit`, for the revocation of a lease. A revocation deletes keys that its request does not name. So the call
   * waits until every watch that this client is still opening, on any key, has a start revision. Without one, a watch
   * could miss the deletions.
   */
  #admitRevocation(call: PreparedCall): Promise<void> | null {
    const follow = (): Promise<void> | null =>
      this.watchStarts.before(null, call, call.signal)?.catch(this.#giveBackSlot) ?? null;
    return this.limiter.acquire(call, call.signal)?.then(() => follow() ?? undefined) ?? follow();
  }

  #acquireSlot(
    ticket: WriteTicket,
    limit: TimeLimit,
    signal: AbortSignal | undefined,
  ): Promise<void> | undefined {
    const wait = this.limiter.acquire(limit, signal);
    if (wait === null) return this.#enterWindow(ticket, limit, signal);
    return wait.then(() => this.#enterWindow(ticket, limit, signal));
  }

  #enterWindow(
    ticket: WriteTicket,
    limit: TimeLimit,
    signal: AbortSignal | undefined,
  ): Promise<void> | undefined {
    const { window } = this.sender;
    const starts = this.watchStarts.before(ticket, limit, signal);
    const wait =
      starts === null
        ? window.acquire(ticket, limit, signal)
        : starts.then(() => window.acquire(ticket, limit, signal) ?? undefined);
    return wait?.catch(this.#giveBackSlot);
  }

  readonly #giveBackSlot = (error: unknown): never => {
    this.limiter.release('unserved');
    throw error;
  };

  /** Starts a call that already has its slot, and releases the slot when the call ends. */
  begin<Response extends object, Result>(
    call: PreparedCall<Response>,
    toResult: (response: Response) => Result,
  ): Promise<Result> {
    const { sender, sessions } = this;
    const { login } = this.settings;
    if (call.kind !== 'read') this.heldWrites?.sendIndividually();
    if (call.wantsSession && (call.writeId ??= sessions.next()) === null && sessions.mayOpen) {
      const opened = sessions.assign(call).then(() => null);
      return this.complete(call, opened).then(toResult);
    }
    const route = sender.pick(call.to);
    if (!login.isReady || !route.connection.isReady || !call.maySend(sender.order, route)) {
      return this.complete(call, attemptWithLogin(sender, call, route, false)).then(toResult);
    }
    return sender.send(call, route).then(
      (delivery) => {
        const first = sender.judge(call, delivery);
        if (first.failure !== null) return this.complete(call, first).then(toResult);
        this.end(call);
        return toResult(sender.decode(call, first.answer, first.route));
      },
      (error: unknown) => {
        this.end(call);
        throw error;
      },
    );
  }

  /**
   * Retries a call until it succeeds or fails for good, then releases its slot. The call must already hold the slot.
   * `first` is the result of the first attempt, or resolves to null if no attempt was made.
   */
  async complete<Response extends object>(
    call: PreparedCall<Response>,
    first: EndedAttempt | Promise<EndedAttempt | null>,
  ): Promise<Response> {
    let end: CallEnd = 'answered';
    try {
      return await tryUntilDone(this.sender, call, await first, this.sessions);
    } catch (error) {
      end = endOf(call, error);
      const isFull = error instanceof QuorateError && error.code === 'database-full';
      throw isFull ? await this.#full.explain(error, call.deadlineMs) : error;
    } finally {
      this.end(call, end);
    }
  }

  /** Releases a call's write id, its ticket in the write order, and its slot. */
  end({ writeId, ticket, path }: EndedCall, end: CallEnd = 'answered'): void {
    writeId?.release();
    if (ticket !== null) {
      this.sender.order.leave(ticket, end);
      this.sender.window.release(ticket, end);
    }
    if (path === renewalPath) this.#renewals.release(end);
    else this.limiter.release(end);
  }

  /** Closes all connections. Calls in flight and later calls reject with `client-closed`. */
  async close(): Promise<void> {
    const { discovery, endpoints, hedger, leader, order, pauses, repair } = this.sender;
    this.heldWrites?.sendIndividually();
    pauses.isClosed = true;
    hedger?.close();
    repair.close();
    discovery.close();
    order.close();
    const settled = [this.sender.window.close(), this.limiter.close(), this.#renewals.close()];
    await this.sessions.close();
    this.settings.login.close();
    endpoints.close();
    pauses.endAll();
    await Promise.all([...settled, leader.close()]);
    await passOnResults();
  }
}

/**
 * Resolves once the results of all finished calls have reached the application. On its way there, a result passes
 * through a chain of promises, and each promise takes one microtask. So this function must wait until no microtask is
 * left. It does that by calling `nextTick` from a microtask: such a callback runs only when the microtask queue is
 * empty. A timer of the client's clock would not work, because the clock of a simulated process may have stopped.
 */
export async function passOnResults(): Promise<void> {
  await Promise.resolve();
  await new Promise<void>((resolve) => nextTick(resolve));
}

function endOf({ kind }: PreparedCall, error: unknown): CallEnd {
  if (!(error instanceof QuorateError)) return 'unserved';
  const { code, isOutage } = error;
  if (code === (kind === 'read' ? 'deadline-exceeded' : 'unknown-outcome')) return 'timed-out';
  return isOutage || code === 'cancelled' || code === 'client-closed' ? 'unserved' : 'answered';
}

function itself<Value>(value: Value): Value {
  return value;
}
