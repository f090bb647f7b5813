import { JoinedMessages } from '@quorate/protocol';

/** The approximate maximum size of a piece. The memory budget allows one stream per `pieceMaxBytes`. */
export const pieceMaxBytes = 32 * 1024;

/**
 * The next bytes of a watch stream, in its front's format. A piece is all that a stream holds while its client stalls,
 * so a front reserves no memory for it. The front must wait until a piece has been sent before it asks for the next.
 */
export class WatchPiece extends JoinedMessages {
  /** Whether the piece ends in the middle of a response. If the stream fails there, nothing more can be sent on it. */
  readonly isPartial: boolean;

  /** `messages` is the number of gRPC messages that begin in the parts. Other streams may share the parts. */
  constructor(parts: readonly Uint8Array[], messages: number, isPartial: boolean) {
    super(parts[0] ?? new Uint8Array(0), messages);
    if (parts.length > 1) this.rest = parts.slice(1);
    this.isPartial = isPartial;
  }

  get parts(): readonly Uint8Array[] {
    return this.rest === null ? [this.bytes] : [this.bytes, ...this.rest];
  }

  /**
   * The parts in one array. The result is never a view of a larger buffer, which it would pin while a client stalls.
   */
  get joined(): Uint8Array {
    if (this.rest === null && this.bytes.length === this.bytes.buffer.byteLength) return this.bytes;
    const { parts } = this;
    const joined = Buffer.allocUnsafeSlow(parts.reduce((sum, { length }) => sum + length, 0));
    let end = 0;
    for (const part of parts) {
      joined.set(part, end);
      end += part.length;
    }
    return joined;
  }
}
