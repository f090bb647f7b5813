const roomMinBytes = 1024;
const noRoom = Buffer.alloc(0);

/**
 * A buffer to which bytes are added at the end and removed at the front. The buffer doubles its size when it is full,
 * so each byte is copied only a few times, even if a client sends one byte at a time.
 */
export class ByteQueue {
  #room: Buffer = noRoom;
  #start = 0;
  #end = 0;

  /** The bytes in the queue. The view is valid until the next call of `add`. */
  get bytes(): Buffer {
    return this.#room.subarray(this.#start, this.#end);
  }

  /** The allocated memory in bytes. */
  get roomBytes(): number {
    return this.#room.length;
  }

  add(piece: Buffer): void {
    if (this.#end + piece.length > this.#room.length) this.#makeRoom(piece.length);
    this.#end += piece.copy(this.#room, this.#end);
  }

  /** Removes bytes from the front. */
  drop(bytes: number): void {
    this.#start += bytes;
    if (this.#start < this.#end) return;
    this.#room = noRoom;
    this.#start = 0;
    this.#end = 0;
  }

  /** Doubles the buffer, so that copying is rare. */
  #makeRoom(pieceBytes: number): void {
    const held = this.bytes;
    const roomBytes = Math.max(2 * (held.length + pieceBytes), roomMinBytes);
    if (roomBytes > this.#room.length) this.#room = Buffer.allocUnsafeSlow(roomBytes);
    this.#end = held.copy(this.#room);
    this.#start = 0;
  }
}
