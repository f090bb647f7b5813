import type { Socket } from 'node:net';
import type { Connection } from '@quorate/api';
import type { Answer } from './command-executor.ts';
import type { Service } from './service.ts';

/** Longer data is written to the socket directly, and not copied into the buffered string. */
const copiedMaxBytes = 2_048;
/** Replies are buffered up to this size. */
const textMaxLength = 16 * 1024;

/** The timeout for a client to read its pending replies, in milliseconds. */
const unreadMaxMs = 60_000;

/**
 * Sends replies, and respects the client's backpressure. Closes the connection if the client takes too long to read, or
 * if the memory pool has no room for its unread replies.
 */
export class ReplyWriter {
  readonly #socket: Socket;
  readonly #connection: Connection;
  readonly #service: Pick<Service, 'clock' | 'statistics' | 'memory'>;
  #text = '';

  constructor(
    socket: Socket,
    connection: Connection,
    service: Pick<Service, 'clock' | 'statistics' | 'memory'>,
  ) {
    this.#socket = socket;
    this.#connection = connection;
    this.#service = service;
  }

  add(answer: Answer): void {
    for (const part of answer) {
      if (typeof part === 'string') this.#text += part;
      else if (part.length <= copiedMaxBytes) this.#text += latin1(part);
      else {
        this.flush();
        this.#socket.write(part);
        this.#service.statistics.add('bytes_written', part.length);
      }
    }
    if (this.#text.length > textMaxLength) this.flush();
  }

  flush(): void {
    if (this.#text === '') return;
    this.#socket.write(this.#text, 'latin1');
    this.#service.statistics.add('bytes_written', this.#text.length);
    this.#text = '';
  }

  /** Resolves when the client has read enough, or when the connection has closed. */
  async room(): Promise<void> {
    const socket = this.#socket;
    if (!socket.writableNeedDrain || socket.destroyed) return;
    const { clock, memory } = this.#service;
    const unreadBytes = socket.writableLength;
    if (!memory.take(this.#connection, unreadBytes)) {
      socket.destroy();
      return;
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = clock.setTimer(unreadMaxMs, () => socket.destroy());
    socket.once('drain', resolve);
    socket.once('close', resolve);
    await promise;
    timer.cancel();
    memory.giveBack(this.#connection, unreadBytes);
    socket.off('drain', resolve);
    socket.off('close', resolve);
  }
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}
