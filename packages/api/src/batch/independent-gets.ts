// The operation GET_MANY: linearizable reads of single keys that share a request and a response.
import { StoreError } from '@quorate/kv';
import { KeyValue, RangeRequest, RangeResponse } from '@quorate/protocol';
import type { CallContext } from '../calls/call-context.ts';
import { tellHistoryId } from '../calls/history-metadata.ts';
import type { ApiError } from '../errors/api-error.ts';
import { range } from '../kv/kv-methods.ts';
import { headerAt, type Member } from '../member.ts';
import type { BatchParts } from './batch-parts.ts';
import type { SharedWork } from './shared-work.ts';

/** Limits a response, because the stream's other results wait behind it. */
const responseMaxBytes = 1024 * 1024;
/** An upper bound for the size of a response's header, and of an entry without its key and its value. */
const overheadBytes = 64;
const missing = KeyValue.create();

type Found = { readonly kvs: KeyValue[]; readonly bytes: number };

/** The reads of a GET_MANY. */
export class IndependentGets {
  readonly requests: readonly RangeRequest[];
  readonly #parts: BatchParts;

  constructor(parts: BatchParts, keys: readonly Uint8Array[]) {
    this.#parts = parts;
    this.requests = keys.map((key) => RangeRequest.create({ key }));
  }

  /**
   * Runs the pipeline's steps once for all reads. Each answered read counts as one call, and the client retries the
   * unanswered reads. Returns the encoded response, which has at most `maxBytes` unless it is empty.
   */
  async execute(shared: SharedWork, context: CallContext, maxBytes: number): Promise<Uint8Array> {
    const { member, pipeline, answers } = this.#parts;
    const call = context.untilClientDeadline();
    try {
      pipeline.admit(range);
      await shared.linearize(context);
      const { kvs } = await answers.run(
        () => readFirst(member, this.requests, context, Math.min(maxBytes, responseMaxBytes)),
        ({ bytes }) => bytes,
        call.deadlineMs,
      );
      const response = { header: headerAt(member, member.store.revision), kvs, more: false, count: 0 };
      const encoded = RangeResponse.encode(tellHistoryId(member, context, response)).finish();
      this.#end(context, null, kvs.length);
      return encoded;
    } catch (error) {
      const failure = pipeline.translate(range, error);
      this.#end(context, failure, this.requests.length);
      throw failure;
    }
  }

  #end(context: CallContext, failure: ApiError | null, count: number): void {
    const { pipeline } = this.#parts;
    pipeline.count(range, failure, context, count);
    if (!pipeline.isAudited) return;
    for (const request of this.requests.slice(0, count))
      pipeline.audit(range, context, request, failure?.status ?? 'ok');
  }
}

function readFirst(
  { store }: Member,
  requests: readonly RangeRequest[],
  { author }: CallContext,
  maxBytes: number,
): Found {
  const kvs: KeyValue[] = [];
  let bytes = overheadBytes;
  try {
    for (const request of requests) {
      const entry = store.range(request, author).kvs[0] ?? missing;
      bytes += overheadBytes + entry.key.length + entry.value.length;
      if (bytes > maxBytes) break;
      kvs.push(entry);
    }
  } catch (error) {
    // The client retries that key alone, and learns the reason then, after this member has caught up with the
    // permissions.
    if (!(error instanceof StoreError)) throw error;
  }
  return { kvs, bytes };
}
