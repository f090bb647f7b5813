import { BinaryWriter, GetManyRequest, OperationMethod, operationsService } from '@quorate/protocol';
import { attemptTimeoutMs, type TimeLimit } from '../calls/prepared-call.ts';
import type { TracedCall } from '../diagnostics/messages.ts';
import type { Sendable } from '../endpoints/sendable.ts';
import type { KeyValue } from '../keys/key-value.ts';
import type { UnaryAttempt } from '../transport/connection.ts';

/** The tag of a key in a GetManyRequest. */
const keyTag = 10;

/** A class, because it waits for an answer: see `PreparedCall`. */
export class BatchedGet implements TimeLimit {
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly trace: TracedCall | null;
  /** The length of the namespace prefix, which is stripped from the key of the result. */
  readonly prefixBytes: number;
  readonly resolve: (result: KeyValue | null | Promise<KeyValue | null>) => void;

  constructor(
    { deadlineMs, timeoutMs, trace }: TimeLimit,
    prefixBytes: number,
    resolve: BatchedGet['resolve'],
  ) {
    this.deadlineMs = deadlineMs;
    this.timeoutMs = timeoutMs;
    this.trace = trace;
    this.prefixBytes = prefixBytes;
    this.resolve = resolve;
  }
}

/** Gets that are sent as one GET_MANY operation. Keys are encoded at once, so a caller may reuse its array. */
export class GetBatch implements Sendable {
  readonly path = operationsService.methods.execute.path;
  readonly kind = 'read';
  readonly to = 'leader';
  readonly isOperation = true;
  readonly signal = undefined;
  readonly retryMinMs = 0;
  readonly gets: BatchedGet[] = [];
  /** The earliest deadline of all gets. */
  deadlineMs = Infinity;
  readonly #writer = new BinaryWriter();
  #body: Uint8Array | null = null;

  get timeoutMs(): number {
    return (this.gets[0] as BatchedGet).timeoutMs;
  }

  /** Whether a get may join the batch. Its deadline must be similar, because the server gives the batch one timeout. */
  takes({ deadlineMs, timeoutMs }: TimeLimit): boolean {
    const first = this.gets[0] as BatchedGet;
    return Math.abs(deadlineMs - first.deadlineMs) <= Math.min(timeoutMs, first.timeoutMs) / 4;
  }

  add(key: Uint8Array, get: BatchedGet): void {
    this.#writer.uint32(keyTag).bytes(key);
    this.gets.push(get);
    this.deadlineMs = Math.min(this.deadlineMs, get.deadlineMs);
  }

  /** No get may be added afterwards. */
  keys(): readonly Uint8Array[] {
    return GetManyRequest.decode(this.#finish()).keys;
  }

  /** No get may be added afterwards. */
  attempt(nowMs: number, endpoints: number): UnaryAttempt {
    const { path, signal } = this;
    const timeoutMs = attemptTimeoutMs(this.deadlineMs - nowMs, endpoints === 1);
    return {
      path,
      body: this.#finish(),
      timeoutMs,
      signal,
      session: null,
      operation: OperationMethod.GET_MANY,
    };
  }

  maySend(): boolean {
    return true;
  }

  noteSent(): void {
    // Reads are not part of the write order.
  }

  tracedCalls(): readonly TracedCall[] {
    return this.gets.flatMap(({ trace }) => trace ?? []);
  }

  #finish(): Uint8Array {
    return (this.#body ??= this.#writer.finish());
  }
}
