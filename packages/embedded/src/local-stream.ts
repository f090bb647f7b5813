import type { MessageStream, TransportFailure } from '@quorate/client';
import { Inbox } from '@quorate/api';
import type { ApiMethod, IncomingCall } from '@quorate/server';
import type { CallSignal } from './call-signal.ts';
import { failureOf, notStarted, unknownMethod } from './local-failure.ts';
import { overdueIteration } from './overdue-iteration.ts';

/** A stream to the API of a member in the same process. */
export class LocalStream implements MessageStream {
  readonly #requests = new Inbox();
  readonly #signal: CallSignal;
  readonly #answers: AsyncGenerator<Uint8Array, TransportFailure | null, undefined>;

  /** Aborts the signal of the call when the stream has ended. `method` is null while the member has none. */
  constructor(method: ApiMethod | undefined | null, path: string, call: IncomingCall, signal: CallSignal) {
    this.#signal = signal;
    this.#answers = this.#receive(method, path, call);
    signal.addEventListener('abort', () => {
      this.#requests.end();
      // End the member's side of the stream, too, if it waits for a request for the next answer.
      void this.#answers.return(null);
    });
  }

  send(body: Uint8Array): void {
    this.#requests.add(body);
  }

  end(): void {
    this.#requests.end();
  }

  setIdle(): void {
    // Nothing here keeps the process running.
  }

  cancel(): void {
    this.#signal.abort();
  }

  async *messages(): AsyncGenerator<Uint8Array, TransportFailure | null, undefined> {
    // They end without a value if the stream was cancelled before somebody has read it.
    return (yield* this.#answers) ?? null;
  }

  async *#receive(
    method: ApiMethod | undefined | null,
    path: string,
    call: IncomingCall,
  ): AsyncGenerator<Uint8Array, TransportFailure | null, undefined> {
    try {
      let answers;
      if (method?.kind === 'bidi-stream') {
        answers = method.invoke(this.#requests, call);
      } else if (method?.kind === 'server-stream') {
        const { value } = await this.#requests[Symbol.asyncIterator]().next();
        answers = method.invoke(value?.[0] ?? new Uint8Array(), call);
      } else {
        return method === null ? notStarted() : unknownMethod(path);
      }
      for await (const messages of answers) {
        const overdue = overdueIteration();
        if (overdue !== null) await overdue;
        yield* messages;
      }
      return null;
    } catch (error) {
      return failureOf(error);
    } finally {
      this.#signal.abort();
      await overdueIteration();
    }
  }
}
