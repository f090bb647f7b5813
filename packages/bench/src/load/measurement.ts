import { createHistogram, type RecordableHistogram } from 'node:perf_hooks';
import { type OperationKind, operationKinds } from '../workload/mixes.ts';
import { recordLatency } from './latencies.ts';
import { errorsOf, mergeErrors, type RequestErrors } from './request-errors.ts';

/** The latencies of answered requests in microseconds, by kind. */
export type KindLatencies = Readonly<Record<OperationKind, RecordableHistogram>>;

/** The figures of the requests that began during a measurement. */
export type LoadFigures = {
  readonly latencies: KindLatencies;
  readonly errors: RequestErrors;
};

/** Collects the figures of requests. */
export class Measurement {
  readonly #latencies = forEachKind(() => createHistogram());
  #errors: RequestErrors = {};
  readonly #spent = Promise.withResolvers<void>();
  readonly #settled = Promise.withResolvers<void>();
  #requestsLeft: number;
  #inFlight = 0;
  #isOver = false;

  /** Measures so many requests, or any number if `requestsMax` is Infinity. */
  constructor(requestsMax: number) {
    this.#requestsLeft = requestsMax;
    if (requestsMax === 0) this.#spent.resolve();
  }

  /** Resolves when all requests that it measures have begun. */
  get spent(): Promise<void> {
    return this.#spent.promise;
  }

  /** Notes the beginning of a request. Returns false if it is one too many, and not measured. */
  tryBegin(): boolean {
    if (this.#requestsLeft === 0) return false;
    this.#requestsLeft -= 1;
    this.#inFlight += 1;
    if (this.#requestsLeft === 0) this.#spent.resolve();
    return true;
  }

  succeed(kind: OperationKind, latencyMs: number): void {
    recordLatency(this.#latencies[kind], latencyMs);
    this.#settle();
  }

  fail(error: unknown): void {
    this.#errors = mergeErrors([this.#errors, errorsOf(error)]);
    this.#settle();
  }

  /** Resolves to the figures when all its requests have ended. No request may begin after the call. */
  async end(): Promise<LoadFigures> {
    this.#isOver = true;
    if (this.#inFlight > 0) await this.#settled.promise;
    return { latencies: this.#latencies, errors: this.#errors };
  }

  #settle(): void {
    this.#inFlight -= 1;
    if (this.#isOver && this.#inFlight === 0) this.#settled.resolve();
  }
}

/** Makes a value for each kind of request. */
export function forEachKind<Value>(make: (kind: OperationKind) => Value): Record<OperationKind, Value> {
  return Object.fromEntries(operationKinds.map((kind) => [kind, make(kind)])) as Record<OperationKind, Value>;
}
