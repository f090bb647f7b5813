import { OperationMethod } from '@quorate/protocol';
import type { OperationAttempt, UnaryAttempt, UnaryResult } from './connection.ts';
import { type OperationConnection, OperationStream } from './operation-stream.ts';

/**
 * The requests of a connection that travel together. The member knows their user by the token with which their stream is
 * opened, so there is another stream after a login.
 */
export class Operations {
  readonly #connection: OperationConnection;
  #stream: OperationStream;

  constructor(connection: OperationConnection) {
    this.#connection = connection;
    this.#stream = new OperationStream(connection, null);
  }

  /** Sends a request with others if it can travel with them and the server takes that, and alone otherwise. */
  ask(attempt: UnaryAttempt, token: string | null): Promise<UnaryResult> {
    // A PUT_MANY is no call. Without the service it fails.
    const mayTravel = this.#stream.isSupported || attempt.operation === OperationMethod.PUT_MANY;
    if (!isOperation(attempt) || !mayTravel) return this.#connection.askAlone(attempt, token);
    if (this.#stream.token !== token) {
      this.#stream.finish();
      this.#stream = new OperationStream(this.#connection, token);
    }
    return this.#stream.ask(attempt);
  }
}

function isOperation(attempt: UnaryAttempt): attempt is OperationAttempt {
  return attempt.operation !== null;
}
