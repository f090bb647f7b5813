const carriageReturn = 13;
const lineFeed = 10;
const emptyLine = Buffer.from('\r\n\r\n');
const nothing = Buffer.alloc(0);

/**
 * The bytes of an HTTP/1.1 connection that the parser has not seen yet. The feed hands them out in pieces, and every
 * request ends at the end of a piece, so that the caller can stop between two requests.
 *
 * This is not a second parser. It cuts wherever a request could end: after an empty line, which ends the headers and a
 * chunked body, and after a body whose length the parser has reported.
 */
export class RequestFeed {
  #bytes: Buffer = nothing;
  #offset = 0;
  #bodyBytesLeft = 0;

  get length(): number {
    return this.#bytes.length - this.#offset;
  }

  add(chunk: Buffer): void {
    this.#bytes = this.length === 0 ? chunk : Buffer.concat([this.#bytes.subarray(this.#offset), chunk]);
    this.#offset = 0;
  }

  /** Declares that the next bytes are a body of this length. */
  expectBody(bytes: number): void {
    this.#bodyBytesLeft = bytes;
  }

  /** Drops the line ends that may come before a request (RFC 9112, section 2.2). */
  skipLineEnds(): void {
    let end = this.#offset;
    while (this.#bytes[end] === carriageReturn || this.#bytes[end] === lineFeed) end += 1;
    this.#advanceTo(end);
  }

  take(): Buffer {
    const piece = this.#bytes.subarray(this.#offset, this.#endOfPiece());
    this.#bodyBytesLeft = Math.max(0, this.#bodyBytesLeft - piece.length);
    this.#advanceTo(this.#offset + piece.length);
    return piece;
  }

  clear(): void {
    this.#advanceTo(this.#bytes.length);
  }

  #endOfPiece(): number {
    if (this.#bodyBytesLeft > 0) return this.#offset + this.#bodyBytesLeft;
    const isAtStart = this.#offset < emptyLine.length;
    if (isAtStart) {
      // An empty line may have begun in the previous chunk.
      const index = this.#bytes.indexOf(lineFeed, this.#offset);
      if (index >= 0 && index < emptyLine.length - 1) return index + 1;
    }
    const index = this.#bytes.indexOf(emptyLine, isAtStart ? 0 : this.#offset);
    return index < 0 ? this.#bytes.length : index + emptyLine.length;
  }

  #advanceTo(offset: number): void {
    const isEmpty = offset === this.#bytes.length;
    if (isEmpty) this.#bytes = nothing;
    this.#offset = isEmpty ? 0 : offset;
  }
}
