import type { Duplex } from 'node:stream';
import { encodingName } from '../compression.ts';
import type { FieldList } from '../http2/header-encoder.ts';
import { type ConnectionUser, Http2Connection } from '../http2/http2-connection.ts';
import type { Http2Stream } from '../http2/http2-stream.ts';
import { settingId, uint31Max } from '../http2/protocol.ts';
import { ClientCall } from './client-call.ts';

export { type CallStatus, grpcStatus, localStatus } from '../call-status.ts';
export type { Answer, ClientCall } from './client-call.ts';

/** So many calls may wait because the server takes no more at a time; others fail as unprocessed. */
const waitingCallsMax = 16_384;

export type ClientConnectionOptions = {
  /** The server's name and port, for its eyes. */
  readonly authority: string;
  readonly userAgent: string;
  /** `https` if the duplex stream is one of TLS. Default `http`. */
  readonly scheme?: 'http' | 'https';
  /** The highest number that a stream may have: half as many calls can be made. Default: as many as there can be. */
  readonly streamIdMax?: number;
};

/** Who opened a connection, and is told what becomes of it. */
export interface ConnectionOwner {
  /** The server has greeted: it takes calls. */
  greeted(): void;
  /** There are calls now, or there are none any more. */
  busyChanged(isBusy: boolean): void;
  /** Nothing is left of the connection. Its calls have been told. */
  closed(): void;
}

/** A client's end of a connection to a gRPC server, over any duplex stream. */
export class ClientConnection implements ConnectionUser {
  readonly #http2: Http2Connection;
  readonly #owner: ConnectionOwner;
  readonly #options: ClientConnectionOptions;
  readonly #streamIdMax: number;
  #nextStreamId = 1;
  #isGreeted = false;
  #isBusy = false;
  /** The server has said goodbye, or there are no numbers left for further streams. */
  #isLeaving = false;
  /** Calls for which the server or the network has no room yet, the oldest first, and their headers. */
  readonly #waiting = new Map<Http2Stream, FieldList>();
  readonly #idle = new Set<Http2Stream>();

  constructor(duplex: Duplex, owner: ConnectionOwner, options: ClientConnectionOptions) {
    this.#owner = owner;
    this.#options = options;
    this.#streamIdMax = options.streamIdMax ?? uint31Max;
    this.#http2 = new Http2Connection(duplex, this, null, [[settingId.enablePush, 0]]);
  }

  /** The server has greeted, has not said goodbye, and is there as far as anyone knows. */
  get takesCalls(): boolean {
    return this.#isGreeted && !this.#isLeaving && !this.#http2.isLost;
  }

  /** Whether the server has said that it answers all calls itself, so that no HTTP/2 proxy is in between. */
  get isDirect(): boolean {
    return this.#http2.isPeerOrigin;
  }

  /** Calls that had no answer by now will have none. */
  get isLost(): boolean {
    return this.#http2.isLost;
  }

  /** Why the connection ended, if there was an error. */
  get error(): Error | null {
    return this.#http2.error;
  }

  /**
   * Begins a call. It fails as unprocessed if the connection takes none. `metadata` are names and values in turn;
   * answers have at most `responseMaxBytes`.
   */
  call(path: string, metadata: FieldList, responseMaxBytes: number): ClientCall {
    const call = new ClientCall(this.#http2, responseMaxBytes);
    if (!this.takesCalls || this.#waiting.size >= waitingCallsMax) {
      call.streamFailed({ kind: 'unprocessed' });
      return call;
    }
    const { authority, userAgent, scheme = 'http' } = this.#options;
    this.#waiting.set(call.stream, [
      ':method',
      'POST',
      ':scheme',
      scheme,
      ':path',
      path,
      ':authority',
      authority,
      'content-type',
      'application/grpc',
      'te',
      'trailers',
      'grpc-accept-encoding',
      encodingName,
      'user-agent',
      userAgent,
      ...metadata,
    ]);
    this.#openStreams();
    return call;
  }

  /** An idle call stays open, but is no reason to keep the connection. */
  setIdle(call: ClientCall, isIdle: boolean): void {
    if (isIdle && call.status === null) this.#idle.add(call.stream);
    else this.#idle.delete(call.stream);
    this.#noteBusy();
    this.#closeIfDone();
  }

  /** Resolves when the server answers a ping; never if the connection ends first. One at a time. */
  ping(): Promise<void> {
    return this.#http2.ping();
  }

  /** Drops the connection. Calls in flight on it fail. */
  destroy(): void {
    this.#http2.destroy();
  }

  settingsReceived(): void {
    this.#openStreams();
    if (this.#isGreeted) return;
    this.#isGreeted = true;
    this.#owner.greeted();
  }

  peerLeaves(lastStreamId: number): void {
    this.#leave();
    this.#http2.dropAfter(lastStreamId);
    this.#closeIfDone();
  }

  streamClosed(stream: Http2Stream): void {
    this.#waiting.delete(stream);
    this.#idle.delete(stream);
    this.#openStreams();
    this.#closeIfDone();
  }

  drained(): void {
    this.#openStreams();
  }

  closed(): void {
    this.#leave();
    this.#owner.closed();
  }

  get #hasRoom(): boolean {
    return !this.isLost && !this.#http2.isFull && this.#http2.streams.size < this.#http2.streamsMax;
  }

  /** Opens as many streams as there is room for. */
  #openStreams(): void {
    for (const [stream, fields] of this.#waiting) {
      if (!this.#hasRoom) break;
      this.#waiting.delete(stream);
      this.#http2.open(stream, this.#nextStreamId, fields);
      this.#nextStreamId += 2;
      if (this.#nextStreamId > this.#streamIdMax) this.#leave();
    }
    this.#noteBusy();
  }

  #noteBusy(): void {
    const isBusy = this.#http2.streams.size + this.#waiting.size > this.#idle.size;
    if (isBusy === this.#isBusy) return;
    this.#isBusy = isBusy;
    this.#owner.busyChanged(isBusy);
  }

  /** Takes no further calls. Those that wait for room can go over another connection. */
  #leave(): void {
    this.#isLeaving = true;
    const waiting = [...this.#waiting.keys()];
    this.#waiting.clear();
    for (const stream of waiting) stream.user.streamFailed({ kind: 'unprocessed' });
  }

  /** Nobody needs a connection that takes no calls and has none. */
  #closeIfDone(): void {
    if (this.#isLeaving && this.#http2.streams.size === this.#idle.size) this.#http2.destroy();
  }
}
