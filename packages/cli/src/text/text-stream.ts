import { Transform, type TransformCallback } from 'node:stream';
import { decoderFor } from '@quorate/text';

/** Turns a script into UTF-8 while it arrives. Bytes that are not text become U+FFFD. */
export class TextStream extends Transform {
  #decoder: ReturnType<typeof decoderFor> | null = null;
  #start = Buffer.alloc(0);

  override _transform(chunk: Buffer, _encoding: string, done: TransformCallback): void {
    const bytes = this.#decoder === null ? Buffer.concat([this.#start, chunk]) : chunk;
    // The byte order mark of UTF-16 has two bytes. To wait for more would block a program that waits for the answer to its line.
    if (this.#decoder === null && bytes.length < 2) {
      this.#start = Buffer.from(bytes);
      done();
      return;
    }
    this.#decoder ??= decoderFor(bytes);
    done(null, this.#decoder.decode(bytes, { stream: true }));
  }

  override _flush(done: TransformCallback): void {
    done(null, this.#decoder?.decode() ?? this.#start);
  }
}
