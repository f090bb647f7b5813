import { holdMaxMs, holdMinMs, holdMsFor, operationsService, type TxnRequest } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { timeLimitOf } from '../calls/prepared-call.ts';
import { inBackground } from '../diagnostics/call-context.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { transactionOperationsMax } from '../keys/many.ts';
import { operation, toTxnRequest } from '../keys/operation.ts';
import { sendTransaction, toTransactionResult, type TransactionResult } from '../keys/transaction.ts';
import { QuorateError } from '../quorate-error.ts';
import { toKeyText } from './key-text.ts';
import type { KnownState } from './snapshot-reader.ts';

/** The first attempt can conflict with a commit that was in flight before the members knew of the turn. */
export const attemptsPerTurn = 2;
/**
 * The share of `timeoutMs` for which one request waits for the turn. It is below one half, because a read keeps half of
 * its time for a retry at another endpoint.
 */
const waitShare = 0.4;
/** After so long in the queue, a transaction tries without its turn. */
const waitMaxMs = 300_000;

/** Whether an attempt can finish within one turn. If it cannot, its turn would block other transactions in vain. */
export function fitsTurn(attemptMs: number): boolean {
  return holdMinMs + attemptMs <= holdMaxMs;
}

/** One transaction's place in the cluster's queue. A failed commit enters it into that queue (decision 0033). */
export class ClusterTurn implements Disposable {
  readonly #caller: Caller;
  #id: number;
  /** Whether the client's previous commit has reserved the place, and this transaction has not sent a commit yet. */
  #isReserved: boolean;
  /** The id of the place that the last commit has asked for on behalf of the client's next transaction, or 0. */
  nextId = 0;
  /** The number of failed commits, from the one that entered the transaction into the queue. 0 outside the queue. */
  #failures = 0;

  constructor(caller: Caller, reservedId = 0) {
    this.#caller = caller;
    this.#id = reservedId;
    this.#isReserved = reservedId !== 0;
  }

  get isQueued(): boolean {
    return this.#isReserved || this.#failures > 0;
  }

  /**
   * Sends a commit with its turn, and resolves to whether it has succeeded. With `wantsTurn`, a failure leaves the
   * transaction in the queue, unless its turn is used up. So a transaction that keeps conflicting with plain writes,
   * which take no turns, backs off outside the queue. With `reserves`, a queued commit that succeeds reserves a new
   * place at the end of the queue.
   */
  async commit(
    wantsTurn: boolean,
    attemptMs: number,
    send: (turn: TxnRequest['turn']) => Promise<boolean>,
    reserves: boolean,
  ): Promise<boolean> {
    const { sender } = this.#caller;
    const stays = wantsTurn && this.#failures < attemptsPerTurn && fitsTurn(attemptMs);
    this.nextId = reserves && stays && this.isQueued ? this.#newId() : 0;
    // A server has turns if it has the order checks that `isChecked` reports. etcd has neither.
    if (!sender.order.isChecked || (!this.isQueued && !stays)) return send(undefined);
    this.#id ||= this.#newId();
    const holdMs = stays ? holdMsFor(attemptMs) : 0;
    const turn = { id: this.#id, holdMs, yields: false };
    const succeeded = await send(this.nextId === 0 ? turn : { ...turn, nextId: this.nextId });
    this.#isReserved = false;
    this.#failures = stays && !succeeded ? this.#failures + 1 : 0;
    return succeeded;
  }

  /**
   * Waits for the turn, and reads these keys. Resolves to null if the server cannot serve the request. `keepsWaiting`
   * is asked whenever the cluster has answered that other transactions are still ahead.
   */
  async reach(
    keys: readonly Uint8Array[],
    call: CallOptions,
    keepsWaiting: () => boolean,
  ): Promise<KnownState | null> {
    const { settings, sender } = this.#caller;
    const wanted = keys.slice(0, transactionOperationsMax);
    const { request: read } = toTxnRequest({ success: wanted.map((key) => operation.get(key)) });
    const request = {
      id: this.#id,
      waitMs: Math.floor(timeLimitOf(call, settings).timeoutMs * waitShare),
      read,
      needsTurn: true,
    };
    const endMs = settings.clock.nowMs() + waitMaxMs;
    const ask = async (): Promise<TransactionResult> =>
      toTransactionResult(await this.#caller.read(operationsService.methods.awaitTurn, request, call));
    try {
      let answer = await ask();
      for (; !answer.succeeded; answer = await ask())
        if (!keepsWaiting() || settings.clock.nowMs() >= endMs) return null;
      const { revision, results } = answer;
      const entries = new Map<string, KeyValue | null>();
      for (const [index, result] of results.entries()) {
        if (result.kind === 'range')
          entries.set(toKeyText(wanted[index] as Uint8Array), result.items[0] ?? null);
      }
      return { revision, history: sender.cluster.current, entries };
    } catch (error) {
      // A proxy may lack the method, and the entries may be too large for one answer. If the cause also affects the
      // transaction, its own requests will report it. Rethrow only an outage, which those requests would need another
      // `timeoutMs` to detect.
      if (error instanceof QuorateError && (!error.isOutage || error.code === 'overloaded')) return null;
      throw error;
    }
  }

  /** Leaves the queue if the transaction ends without a commit, as when its function throws. */
  [Symbol.dispose](): void {
    if (this.isQueued) leaveQueue(this.#caller, this.#id);
  }

  #newId(): number {
    return 1 + Math.floor(this.#caller.settings.random() * 2 ** 52);
  }
}

export function leaveQueue({ root }: Caller, id: number): void {
  const request = { compare: [], success: [], failure: [], turn: { id, holdMs: 0, yields: false } };
  // The request is idempotent, so send it as a read. If it fails, the turn expires by itself.
  const leave = (): Promise<unknown> =>
    sendTransaction(root, { request, kind: 'read' }, { timeoutMs: holdMinMs });
  void Promise.allSettled([inBackground('transact', leave)]);
}
