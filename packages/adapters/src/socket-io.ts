import { OptionNames } from '@quorate/client';
import * as peer from 'socket.io-adapter';
import type {
  Adapter,
  BroadcastOptions,
  ClusterAdapterOptions,
  ClusterMessage,
  ClusterResponse,
} from 'socket.io-adapter';
import { adapterNames, type AdapterOptions, adapterSpellings } from './key-space.ts';
import { positiveNumber } from './numeric-option.ts';
import { MessageChannel } from './message-channel.ts';

// With named imports, an older release would fail with a syntax error that does not say what to do.
if (!('MessageType' in peer)) {
  throw new Error(
    "Quorate's adapter for socket.io needs socket.io-adapter 2.5.4 or newer: upgrade socket.io and socket.io-adapter",
  );
}

export type QuorateSocketAdapterOptions = AdapterOptions & {
  /** A server that has sent nothing for so many milliseconds says that it lives. Default 5,000. */
  readonly heartbeatInterval?: number;
  /** A server that is silent for so many milliseconds counts as dead. Default 10,000. */
  readonly heartbeatTimeout?: number;
};

const adapterOptions = new OptionNames<QuorateSocketAdapterOptions>(
  { ...adapterNames, heartbeatInterval: true, heartbeatTimeout: true },
  { spellings: { ...adapterSpellings, prefix: [...adapterSpellings.prefix, 'key', 'channelPrefix'] } },
);

/**
 * Joins the socket.io servers of several processes: `new Server(http, { adapter: createAdapter({ client }) })`.
 *
 * Every message is written to the disks of a majority and read by every server, so it suits modest rates. A message
 * that cannot be written reaches only the sockets of its own server, and gives a process warning. Close the server
 * before the client.
 */
export function createAdapter(options: QuorateSocketAdapterOptions): (namespace: unknown) => Adapter {
  adapterOptions.check('createAdapter', options, arguments[1]);
  const channel = new MessageChannel(options.client, options.prefix ?? 'socket.io/');
  const heartbeatInterval = positiveNumber(
    'heartbeatInterval',
    options.heartbeatInterval ?? 5_000,
    'milliseconds',
  );
  const heartbeatTimeout = positiveNumber(
    'heartbeatTimeout',
    options.heartbeatTimeout ?? 10_000,
    'milliseconds',
  );
  if (heartbeatInterval >= heartbeatTimeout) {
    const given = `${heartbeatInterval} and ${heartbeatTimeout} ms`;
    throw new RangeError(`heartbeatInterval must be less than heartbeatTimeout, got ${given}`);
  }
  // socket.io calls it with `new`, which an arrow function refuses.
  return function (namespace) {
    const adapter = new ChannelAdapter(namespace, channel, { heartbeatInterval, heartbeatTimeout });
    // Older versions of socket.io do not call it.
    adapter.init();
    return adapter;
  };
}

/** The adapter of one namespace. Its base class has the protocol between the servers. */
class ChannelAdapter extends peer.ClusterAdapterWithHeartbeat {
  readonly #channel: MessageChannel;
  #isStarted = false;

  constructor(namespace: unknown, channel: MessageChannel, options: ClusterAdapterOptions) {
    super(namespace, options);
    this.#channel = channel;
  }

  override init(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#channel.listen(this.#receive);
    super.init();
  }

  // oxlint-disable-next-line typescript/no-misused-promises -- `Adapter.close` may return a promise, which socket.io awaits.
  override async close(): Promise<void> {
    super.close();
    await this.#channel.leave(this.#receive);
  }

  // The base class serves local sockets after the write, when rooms and emitted objects may have changed. These four
  // do it at once. They are not async, so that the caller gets their errors, as without an adapter.
  override broadcast(packet: unknown, to: BroadcastOptions): Promise<void> {
    this.#tellOthers(peer.MessageType.BROADCAST, to, { packet });
    peer.Adapter.prototype.broadcast.call(this, packet, to);
    return Promise.resolve();
  }

  override addSockets(to: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#tellOthers(peer.MessageType.SOCKETS_JOIN, to, { rooms });
    peer.Adapter.prototype.addSockets.call(this, to, rooms);
    return Promise.resolve();
  }

  override delSockets(to: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#tellOthers(peer.MessageType.SOCKETS_LEAVE, to, { rooms });
    peer.Adapter.prototype.delSockets.call(this, to, rooms);
    return Promise.resolve();
  }

  override disconnectSockets(to: BroadcastOptions, close: boolean): Promise<void> {
    this.#tellOthers(peer.MessageType.DISCONNECT_SOCKETS, to, { close });
    peer.Adapter.prototype.disconnectSockets.call(this, to, close);
    return Promise.resolve();
  }

  #tellOthers(
    type: peer.MessageType,
    { rooms, except = new Set(), flags }: BroadcastOptions,
    data: object,
  ): void {
    if (flags?.local === true) return;
    const opts = { rooms: [...rooms], except: [...except], flags };
    this.publish({ type, data: { ...data, opts } } as ClusterMessage);
  }

  /** The result is an offset for connection state recovery, which this adapter does not have. */
  protected override async doPublish(message: ClusterMessage): Promise<string> {
    await this.#channel.send(message);
    return '';
  }

  /** All servers get the response. Only one knows the id of its request. */
  protected override async doPublishResponse(_requester: string, response: ClusterResponse): Promise<void> {
    await this.#channel.send(response);
  }

  readonly #receive = (received: unknown): void => {
    const message = received as ClusterMessage | null;
    // The base class would count the adapter of another namespace as a server.
    if (message?.nsp === (this.nsp as { readonly name: string }).name) this.onMessage(message, '');
  };
}
