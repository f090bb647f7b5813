import { duplexPair } from 'node:stream';
import { HeaderDecoder } from '../http2/header-decoder.ts';
import { frameFlag, frameType, preface } from '../http2/protocol.ts';
import { type CallHandler, okStatus, type ServerCall } from '../server/server-call.ts';
import { ServerConnection, type ServerConnectionOptions } from '../server/server-connection.ts';
import { frameMessage } from './frame-message.ts';
import { RawPeer, settingsPayload } from './raw-peer.ts';
import { exampleRules } from './rfc-7541-examples.ts';

/** POST, http, the path, and the content type of gRPC. */
export function requestBlock(path: string): string {
  const text = Buffer.from(path);
  const type = Buffer.from('application/grpc');
  return `8386040${text.length.toString(16)}${text.toString('hex')}0f1010${type.toString('hex')}`;
}

/** A client that says what a test tells it to, and the server that it talks to. */
export class RawClient extends RawPeer implements CallHandler {
  readonly server: ServerConnection;
  /** The calls that have begun. Those of `/e` are answered with their request, those of `/s` with each of several. */
  readonly calls: ServerCall[] = [];
  /** What was wrong with requests. */
  readonly refused: string[] = [];
  /** What the server may hold. */
  memoryBytes = Number.POSITIVE_INFINITY;
  isClosed = false;

  constructor(options: Partial<ServerConnectionOptions> = {}) {
    const [near, far] = duplexPair();
    super(far, 0);
    const memory = {
      take: (_user: object, bytes: number): boolean => {
        if (bytes > this.memoryBytes) return false;
        this.memoryBytes -= bytes;
        return true;
      },
      giveBack: (_user: object, bytes: number): void => {
        this.memoryBytes += bytes;
      },
    };
    const limits = { messageMaxBytes: 1_000_000, callsMax: 100, silentSweepsMax: 5 };
    this.server = new ServerConnection(near, { ...limits, handler: this, memory, ...options });
    void this.server.whenClosed.then(() => {
      this.isClosed = true;
    });
  }

  /** A client that has greeted, with settings as numbers and values in turn. */
  static greeting(...settings: readonly number[]): RawClient {
    const client = new RawClient();
    client.greet(...settings);
    return client;
  }

  greet(...settings: readonly number[]): void {
    this.write(Buffer.from(preface));
    this.send(frameType.settings, 0, 0, settingsPayload(...settings));
  }

  /** Sends a request with one message. */
  ask(streamId: number, message: Uint8Array = Buffer.from('question'), path = '/e'): void {
    this.sendHeaders(streamId, requestBlock(path));
    this.send(frameType.data, frameFlag.endStream, streamId, frameMessage(message));
  }

  /** The last headers that have come on a stream: those of its status, once it is over. */
  async statusOf(streamId: number): Promise<string | undefined> {
    const ended = (): boolean =>
      this.frames.some((frame) => frame.streamId === streamId && (frame.flags & frameFlag.endStream) !== 0);
    await this.until(ended);
    const decoder = new HeaderDecoder(exampleRules);
    let status: string | undefined;
    for (const { streamId: id, payload } of this.received(frameType.headers)) {
      const fields = decoder.decode(payload);
      if (id === streamId) status = fields.get('grpc-status') ?? status;
    }
    return status;
  }

  /** Waits until the server has read everything that was sent. */
  async read(): Promise<void> {
    const before = this.received(frameType.ping).length;
    this.send(frameType.ping, 0, 0, Buffer.alloc(8));
    await this.until(() => this.isClosed || this.received(frameType.ping).length > before);
  }

  /** The error code with which the server ends the connection. */
  async goAwayCode(): Promise<number | undefined> {
    await this.until(() => this.isClosed);
    return this.received(frameType.goAway).at(-1)?.payload.readUInt32BE(4);
  }

  handleCall(call: ServerCall): void {
    this.calls.push(call);
    if (call.path === '/e') call.expectOne();
    else if (call.path === '/s') void this.#converse(call);
    else call.end({ code: 12, message: 'there is no such method', metadata: [] });
  }

  takeRequest(call: ServerCall, request: Uint8Array): void {
    call.answer(request);
  }

  refuseCall(call: ServerCall, error: Error): void {
    this.refused.push(error.message);
    call.end({ code: 13, message: error.message, metadata: [] });
  }

  async #converse(call: ServerCall): Promise<void> {
    for (let next = await call.receive(); next.length > 0; next = await call.receive()) {
      await call.send(Buffer.concat(next.map((message) => frameMessage(message))));
    }
    call.end(okStatus);
  }
}
