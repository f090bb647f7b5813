import { AsyncLocalStorage } from 'node:async_hooks';
import { kvService, tellEffects, type TxnRequest, type TxnResponse } from '@quorate/protocol/internal';
import type { Span } from '../sessions/written-keys.ts';

type KeySpan = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

/** Further writes of one run are not noted. */
const notedMax = 1_024;

const current = new AsyncLocalStorage<DirectWrites>();
/** The functions that are running in this process. */
let running = 0;

/** The writes that the function of a transaction or an update makes through the client, with their whole keys. */
export class DirectWrites {
  readonly puts: KeySpan[] = [];
  readonly deletions: KeySpan[] = [];
  readonly #client: object;
  readonly #snapshot: { readonly hasBegun: boolean };
  /** The function that has called this one's transaction. */
  #outer: DirectWrites | undefined;
  #isRunning = false;

  constructor(client: object, snapshot: { readonly hasBegun: boolean }) {
    this.#client = client;
    this.#snapshot = snapshot;
  }

  /** Those of the present code. A write before a function's first read is in its snapshot, so it does not count for that one. */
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
      // With Node.js 22, a storage that is enabled slows down every promise of the process.
      if ((running -= 1) === 0) current.disable();
    }
  }

  /** Notes a put or a deletion. What a transaction writes depends on its answer. */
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
