import { Transform, type TransformCallback } from 'node:stream';
import { TextDecoder } from 'node:util';
import { encodingOf } from '@quorate/protocol/internal';

/** Turns a script in UTF-8 or UTF-16 into UTF-8 while it arrives. Bytes that are not text become U+FFFD. */
export class TextStream extends Transform {
  #decoder: TextDecoder | null = null;
  #start = Buffer.alloc(0);

  override _transform(chunk: Buffer, _encoding: string, done: TransformCallback): void {
    const bytes = this.#decoder === null ? Buffer.concat([this.#start, chunk]) : chunk;
    // Two bytes tell the encoding. To wait for more would block a program that waits for the answer to its line.
    if (this.#decoder === null && bytes.length < 2) {
      this.#start = Buffer.from(bytes);
      done();
      return;
    }
    this.#decoder ??= new TextDecoder(encodingOf(bytes));
    done(null, this.#decoder.decode(bytes, { stream: true }));
  }

  override _flush(done: TransformCallback): void {
    done(null, this.#decoder?.decode() ?? this.#start);
  }
}
