import { AsyncLocalStorage } from 'node:async_hooks';
import { kvService, tellEffects, type TxnRequest, type TxnResponse } from '@quorate/protocol';
import type { Span } from '../sessions/written-keys.ts';

type KeySpan = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

/** The maximum number of puts, and of deletions, that are recorded for one run. */
const notedMax = 1_024;

const current = new AsyncLocalStorage<DirectWrites>();
/** The number of transaction callbacks that are running in this process. */
let running = 0;

/**
 * Records the writes that the callback of a transaction or update makes directly with the client. Keys include the
 * namespace prefix.
 */
export class DirectWrites {
  readonly puts: KeySpan[] = [];
  readonly deletions: KeySpan[] = [];
  readonly #client: object;
  readonly #snapshot: { readonly hasBegun: boolean };
  /** The record of the enclosing callback, if this transaction is nested in another. */
  #outer: DirectWrites | undefined;
  #isRunning = false;

  constructor(client: object, snapshot: { readonly hasBegun: boolean }) {
    this.#client = client;
    this.#snapshot = snapshot;
  }

  /**
   * Returns the records of the callbacks that enclose the calling code. Skips a callback that has not begun to read,
   * because its snapshot will include the write.
   */
  static of(client: object): readonly DirectWrites[] | null {
    if (running === 0) return null;
    const found: DirectWrites[] = [];
    for (let each = current.getStore(); each !== undefined; each = each.#outer)
      if (each.#isRunning && each.#client === client && each.#snapshot.hasBegun) found.push(each);
    return found.length === 0 ? null : found;
  }

  async during<Result>(run: () => Promise<Result>): Promise<Result> {
    this.#outer = current.getStore();
    this.#isRunning = true;
    running += 1;
    try {
      return await current.run(this, run);
    } finally {
      this.#isRunning = false;
      this.#outer = undefined;
      // In Node.js 22, an enabled AsyncLocalStorage slows down every promise in the process.
      if ((running -= 1) === 0) current.disable();
    }
  }

  /** Records a put or a deletion. A transaction's writes depend on its response, so `noteTransaction` records those. */
  noteRequest(path: string, request: object): void {
    if (path === kvService.methods.txn.path) return;
    add(path === kvService.methods.deleteRange.path ? this.deletions : this.puts, request as Span);
  }

  noteTransaction({ success, failure }: TxnRequest, { succeeded, responses }: TxnResponse): void {
    const effects = {
      write: (span: Span) => add(this.puts, span),
      delete: (span: Span) => add(this.deletions, span),
    };
    for (const [index, operation] of (succeeded ? success : failure).entries()) {
      const [{ request }, response] = [operation, responses[index]?.response];
      if (request?.$case === 'requestTxn' && response?.$case === 'responseTxn')
        this.noteTransaction(request.requestTxn, response.responseTxn);
      else tellEffects({ $case: 'txn', txn: { compare: [], success: [operation], failure: [] } }, effects);
    }
  }
}

function add(spans: KeySpan[], { key, rangeEnd }: Span): void {
  if (spans.length < notedMax)
    spans.push({ key: new Uint8Array(key), rangeEnd: new Uint8Array(rangeEnd ?? []) });
}
