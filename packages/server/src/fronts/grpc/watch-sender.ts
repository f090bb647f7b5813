import { type FairPool, Reservation, type WatchPiece } from '@quorate/api';
import type { ServerCall } from '@quorate/grpc/server';

/**
 * Sends the pieces of a watch stream. If the client uses compression, the pieces of each message are joined first,
 * provided that there is memory for the whole message.
 */
export class WatchSender {
  /** Whether a message has been sent only in part. No gRPC status can follow a partial message. */
  isWithinMessage = false;
  readonly #call: ServerCall;
  readonly #isCompressed: boolean;
  readonly #memory: Reservation;
  /** The parts of a message that is being joined. */
  #parts: Uint8Array[] | null = null;

  constructor(call: ServerCall, memory: FairPool) {
    this.#call = call;
    this.#isCompressed = call.metadata('grpc-encoding') === 'gzip';
    this.#memory = new Reservation(memory, call.connection);
  }

  /** Resolves when the client has room for more. */
  async send(piece: WatchPiece): Promise<void> {
    if (this.#isCompressed && !this.isWithinMessage && this.#parts === null) {
      if (!piece.isPartial) return this.#call.send(piece.joined);
      const messageBytes = new DataView(piece.bytes.buffer, piece.bytes.byteOffset).getUint32(1);
      if (messageBytes <= joinedMaxBytes && this.#memory.tryResize(2 * messageBytes)) this.#parts = [];
    }
    if (this.#parts === null) {
      this.isWithinMessage = piece.isPartial;
      return this.#call.sendParts(piece.parts);
    }
    this.#parts.push(...piece.parts);
    if (piece.isPartial) return;
    // From here on, the call accounts for the memory of the bytes that its client has not read.
    const sent = this.#call.send(Buffer.concat(this.#parts));
    this.close();
    return sent;
  }

  close(): void {
    this.#parts = null;
    this.#memory.resize(0);
  }
}

/** A larger message is not joined, but sent piece by piece. */
const joinedMaxBytes = 4 * 1024 * 1024;
