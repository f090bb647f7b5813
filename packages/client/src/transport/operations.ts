import { recognizeAcrossCopies } from '@quorate/protocol/runtime';
import type { OperationAttempt, UnaryAttempt, UnaryResult } from './connection.ts';
import { requestsMaxBytes } from './operation-message.ts';
import { isBatch, type OperationConnection, OperationStream } from './operation-stream.ts';
import { askInOwnCall } from './own-operations.ts';
import { noOptions } from '../options/option-names.ts';

/**
 * Multiplexes a connection's requests over one stream. The auth token, the cluster id and the history id are sent only
 * once, in the metadata that opens the stream. So a new stream is opened when one of them changes, as after a login or
 * a restore.
 */
export class Operations {
  static {
    recognizeAcrossCopies(Operations, 'Operations');
  }

  readonly #connection: OperationConnection;
  #stream: OperationStream;
  #clusterId = 0n;
  #historyId: bigint | undefined = undefined;

  constructor(connection: OperationConnection) {
    noOptions.check('Operations', arguments[1], arguments[2]);
    this.#connection = connection;
    this.#stream = new OperationStream(connection, null);
  }

  /**
   * Sends a request on the shared stream if both the request and the server allow that, and otherwise as a separate call.
   */
  ask(attempt: UnaryAttempt, token: string | null): Promise<UnaryResult> {
    if (!isOperation(attempt) || !this.#mayTravel(attempt))
      return askInOwnCall(this.#connection, attempt, token);
    const { clusterId = 0n, historyId } = this.#connection;
    const isOtherTimeline = this.#clusterId !== clusterId || this.#historyId !== historyId;
    if (this.#stream.token !== token || (isOtherTimeline && this.#stream.isSupported)) {
      this.#clusterId = clusterId;
      this.#historyId = historyId;
      this.#stream.finish();
      this.#stream = new OperationStream(this.#connection, token);
    }
    return this.#stream.ask(attempt);
  }

  /**
   * Whether a request may use the shared stream. An oversized request may not: the member would end the stream, which
   * would fail all other requests on it.
   */
  #mayTravel({ operation, body }: OperationAttempt): boolean {
    if (isBatch(operation)) return true;
    return this.#stream.isSupported && body.length <= requestsMaxBytes;
  }
}

function isOperation(attempt: UnaryAttempt): attempt is OperationAttempt {
  return attempt.operation !== null;
}
