import { nextTick } from 'node:process';
import {
  clusterService,
  type Compare,
  kvService,
  leaseService,
  type Member,
  type TxnRequest,
  type TxnResponse,
} from '@quorate/protocol/internal';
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
import { laneOf } from '../sessions/lanes.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import { type Span, writtenKeysOf } from '../sessions/written-keys.ts';
import type { CallEnd } from '../waiting/admission-queue.ts';

/** Writes that wait for the end of the iteration, to travel together. */
export type HeldWrites = { sendIndividually(): void };

/** The calls of a batch have no path of their own. */
type EndedCall = Pick<PreparedCall, 'writeId' | 'ticket'> & { readonly path?: string };

const txnPath = kvService.methods.txn.path;
const revokePath = leaseService.methods.leaseRevoke.path;

/** Takes a call from its beginning to its end: a slot, for a write an id in the client session, and the attempts. */
export class Caller implements MemberLister {
  readonly settings: Settings;
  readonly sender: Sender;
  readonly limiter: CallLimiter;
  readonly sessions: ClientSessions;
  /** The caller of the client itself, which a client and all its namespaces have in common. It takes whole keys. */
  readonly root: Caller;
  readonly scope: Scope;
  readonly watchStarts: WatchStarts;
  /** They are sent before any other write, which would overtake them. */
  heldWrites: HeldWrites | null = null;
  readonly #full: FullDatabase;
  /** Renewals of leases have their own slots. Behind other calls, they would let a busy process seem dead. */
  readonly #renewals: CallLimiter;

  /** The caller of a namespace has a `parent`, and shares its parts. */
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

  /** A key as the store has it: with the prefix of the namespace, if there is one. */
  wholeKey(key: Uint8Array): Uint8Array {
    return key;
  }

  wholeRange(range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): Span {
    return range;
  }

  /** Makes a comparison mean the same keys in the transactions of every client and namespace. */
  pin({ wire }: { readonly wire: Compare }): { readonly wire: Compare } {
    const pinned = { ...wire, hasWholeKey: true };
    return { wire: pinned };
  }

  /** Makes a call that may always be retried, preferably at the leader. */
  read<Request extends object, Response extends object>(
    method: UnaryMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    return this.call({ method, request, kind: 'read', to: 'leader' }, options);
  }

  /** The read is linearizable, because a member that is cut off or removed has an old list. */
  async listMembers(): Promise<readonly Member[]> {
    return (await this.read(clusterService.methods.memberList, { linearizable: true }, {})).members;
  }

  /** Makes a write in the client session. */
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
   * Like `call`, but resolves to what `toResult` makes of the response.
   *
   * Nearly every call ends with its first attempt, and waits for that in no async function. Each of those takes more memory
   * than the call itself, and the garbage collector would copy it for thousands of calls.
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

  /** Encodes the request and queues a write, so `admit` must follow. Throws `invalid-argument`, `cancelled` or `request-too-large`. */
  prepare<Request extends object, Response extends object>(
    unary: UnaryCall<Request, Response>,
    options: CallOptions,
  ): PreparedCall<Response, Request> {
    const { signal } = options;
    const limit = timeLimitOf(options, this.settings);
    if (signal?.aborted === true) throw cancelled(signal, 'none');
    const call = new PreparedCall(unary, limit, signal, this.settings.requestMaxBytes);
    const spans = unary.kind === 'read' ? null : writtenKeysOf(call.path, unary.request);
    if (spans === null) return call;
    call.ticket = this.sender.order.enter(spans, laneOf(call.path, unary.request, call.body.length));
    DirectWrites.of(this)?.forEach((writes) => writes.noteRequest(call.path, unary.request));
    return call;
  }

  /**
   * Like `CallLimiter.acquire`. A write first waits for those before it, so that a hot key does not take all slots, then
   * for the start of new watches of its keys, and at last for room in the window.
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

  /** The end of a lease names no keys, but watches see their deletion. */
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

  /** Begins a call that has its slot, and ends it. */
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

  /** Completes a call that has its slot, and ends it. `first` is its first attempt, or null if none was made. */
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

  /** Gives back the id, the ticket and the slot of a call. */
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
 * Resolves when the program has the results of the calls that have ended. Each method in between passes a result on in a microtask,
 * and a tick that is queued by a microtask runs only when none is left. The client's clock would not do, because that of a
 * simulated process may have stopped.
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
