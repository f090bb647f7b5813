import { messageHeadBytes, writeMessageHead } from '../http2/frame-writer.ts';
import { payloadMaxBytes } from '../http2/protocol.ts';
import { joinParts } from '../parts.ts';

/** A message with its head, and the size of the buffers that its pieces keep alive. */
export type AnswerPieces = { readonly pieces: readonly Uint8Array[]; readonly pinnedBytes: number };

/**
 * Prepares a message of `bytes` for sending. A part is sent as it is if it fills a frame and half of its buffer. The others
 * are copied together, because each would take a frame of its own, or keep much more memory alive than it uses. So
 * `pinnedBytes` is at most twice the length of the pieces.
 */
export function piecesOf(parts: readonly Uint8Array[], bytes: number): AnswerPieces {
  const head = new Uint8Array(messageHeadBytes);
  writeMessageHead(head, 0, bytes, false);
  const pieces: Uint8Array[] = [];
  let copied: Uint8Array[] = [head];
  for (const part of parts) {
    if (part.length < payloadMaxBytes || 2 * part.length < part.buffer.byteLength) {
      if (part.length > 0) copied.push(part);
      continue;
    }
    if (copied.length > 0) pieces.push(joinParts(copied));
    copied = [];
    pieces.push(part);
  }
  if (copied.length > 0) pieces.push(joinParts(copied));
  let pinnedBytes = 0;
  for (const piece of pieces) pinnedBytes += piece.buffer.byteLength;
  return { pieces, pinnedBytes };
}
