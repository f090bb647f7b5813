import { once } from 'node:events';
import { type AddressInfo, createServer, type Server as NetServer, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import {
  type ConnectionInjector,
  Metadata,
  type sendUnaryData,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServiceDefinition,
} from '@grpc/grpc-js';
import { ApiError, statusNumbers } from '@quorate/api';
import {
  authService,
  browseService,
  clusterService,
  type Codec,
  diagnosticsService,
  expiringService,
  fastWritesService,
  healthService,
  kvService,
  leaseService,
  maintenanceService,
  Member,
  operationsService,
  type ResponseHeader,
  sessionsService,
  watchService,
} from '@quorate/protocol';
import { probeRequest } from '../endpoints/probe.ts';
import { resetSocket } from '../transport/reset-socket.ts';
import { FakeWatch } from './fake-watch.ts';
import { incomingCall, SharedApi } from './shared-api.ts';
import { testPrefix } from './test-namespace.ts';

/** What goes wrong with a call. */
export type Fault =
  /** The call gets no answer. */
  | { readonly kind: 'hang' }
  /** The connection breaks: before the request has any effect, or after, so that only the answer is lost. */
  | { readonly kind: 'disconnect'; readonly when: 'before' | 'after' }
  /** The call fails with this status, without effect; with the trailer `quorate-outcome` if `outcome` is given. */
  | { readonly kind: 'status'; readonly code: number; readonly details: string; readonly outcome?: string }
  /** The request takes effect, but the answer is no protobuf message. */
  | { readonly kind: 'malformed' }
  /** The request takes effect and is answered once the promise has resolved. */
  | { readonly kind: 'wait'; readonly until: Promise<void> };

const services = [
  authService,
  browseService,
  kvService,
  clusterService,
  maintenanceService,
  diagnosticsService,
  expiringService,
  fastWritesService,
  healthService,
  leaseService,
  operationsService,
];

type Method = { readonly path: string; readonly request: Codec<unknown>; readonly response: Codec<unknown> };

/**
 * A server on a real socket of 127.0.0.1 in front of the real API, which fails on demand. Like etcd, it has no stream of
 * operations. It renews no leases.
 *
 * `faults` are used up by the calls that come, one each; then `always` holds for every call. Faults concern
 * the key-value service only, unless a method is named in `faultyMethods`.
 */
export class FakeMember {
  readonly id: bigint;
  readonly api: SharedApi;
  /** The methods called so far, in order: `Range`, `Put`, ... */
  readonly calls: string[] = [];
  readonly faults: Fault[] = [];
  /** The streams of watches that were opened, each for the test to answer. */
  readonly watches: FakeWatch[] = [];
  /** Whether the API answers watches. Otherwise it only checks their logins. */
  tellsWatches = false;
  always: Fault | null = null;
  faultyMethods: ReadonlySet<string> = new Set(['Range', 'Put', 'DeleteRange', 'Txn', 'Compact']);
  /** What it says of its cluster. */
  leader = 0n;
  term = 1;
  /** Null for a server that is not Quorate. */
  release: string | null = '0.1.0';
  /** Whether clients may send writes to all members at once. They find out that this one does not take any. */
  offersFastWrites = false;
  members: { id: bigint; name: string; clientUrls: string[] }[] = [];
  #port: number;
  #grpc: Server | null = null;
  #injector: ConnectionInjector | null = null;
  #listener: NetServer | null = null;
  readonly #sockets = new Set<Socket>();

  private constructor(id: bigint, api: SharedApi, port: number) {
    this.id = id;
    this.api = api;
    this.#port = port;
  }

  /** Starts on a free port, or on a given one. */
  static async start(id = 1n, api = new SharedApi(), port = 0): Promise<FakeMember> {
    await api.confineToTestNamespace();
    const member = new FakeMember(id, api, port);
    member.leader = id;
    await member.restart();
    return member;
  }

  get endpoint(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** Open connections. */
  get connections(): number {
    return this.#sockets.size;
  }

  /** What was sent over the connections that are open. */
  get sentBytes(): number {
    return [...this.#sockets].reduce((sum, socket) => sum + socket.bytesWritten, 0);
  }

  /** Listens on the port that it had before. */
  async restart(): Promise<void> {
    const grpc = new Server({ 'grpc.enable_channelz': 0 });
    for (const { methods } of services) this.#serve(grpc, methods);
    if (this.api.hasSessions) this.#serve(grpc, sessionsService.methods);
    const definition = { watch: definitionOf(watchService.methods.watch.path, true) };
    grpc.addService(definition, { watch: (call: WatchCall) => void this.#watch(call) });
    this.#injector = grpc.createConnectionInjector(ServerCredentials.createInsecure());
    const listener = createServer((socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      socket.on('error', () => socket.destroy());
      this.accept(socket);
    });
    listener.listen(this.#port, '127.0.0.1');
    await once(listener, 'listening');
    this.#port = (listener.address() as AddressInfo).port;
    this.#grpc = grpc;
    this.#listener = listener;
  }

  /** Serves a connection that another server has accepted, and closes. */
  accept(socket: Socket): void {
    this.#injector?.injectConnection(socket);
  }

  /** As a killed process: connections break, and new ones are refused. */
  async stop(): Promise<void> {
    const listener = this.#listener;
    this.#listener = null;
    this.disconnect();
    this.#grpc?.forceShutdown();
    if (listener === null) return;
    const closed = once(listener, 'close');
    listener.close();
    await closed;
  }

  /** Breaks all connections. */
  disconnect(): void {
    for (const socket of this.#sockets) resetSocket(socket);
  }

  #serve(grpc: Server, methods: Readonly<Record<string, object>>): void {
    const definition: Record<string, ServiceDefinition[string]> = {};
    const handlers: Record<string, (call: ServerUnaryCall<Buffer, Uint8Array>, done: Done) => void> = {};
    for (const [name, description] of Object.entries(methods)) {
      const method = description as Method & { requestStream: boolean; responseStream: boolean };
      if (method.requestStream || method.responseStream) continue;
      definition[name] = definitionOf(method.path, false);
      handlers[name] = (call, done) => void this.#answer(method, call.request, call.metadata, done);
    }
    grpc.addService(definition, handlers);
  }

  async #watch(call: WatchCall): Promise<void> {
    this.calls.push('Watch');
    this.watches.push(new FakeWatch(call, this.id));
    const requests = new PassThrough({ objectMode: true });
    const ended = new AbortController();
    if (this.tellsWatches) call.on('data', (bytes: Buffer) => requests.write([bytes]));
    call.once('cancelled', () => {
      ended.abort();
      requests.end();
    });
    const method = this.api.method(watchService.methods.watch.path, 'bidi-stream');
    try {
      for await (const responses of method.invoke(requests, incomingCall(readerOf(call.metadata), ended)))
        for (const response of responses) call.write(response);
    } catch (error) {
      if (!ended.signal.aborted) call.emit('error', this.#toFailure(error));
    }
  }

  async #answer(method: Method, body: Buffer, metadata: Metadata, done: Done): Promise<void> {
    const name = method.path.slice(method.path.lastIndexOf('/') + 1);
    // Probes come at any time, so they are not recorded, and only a lasting fault meets them.
    const isProbe = body.equals(probeRequest(Buffer.from(`${testPrefix}health`)));
    if (!isProbe) this.calls.push(name);
    const faults = isProbe ? [] : this.faults;
    const fault = this.faultyMethods.has(name) ? (faults.shift() ?? this.always) : null;
    if (fault?.kind === 'hang') return;
    if (fault?.kind === 'disconnect' && fault.when === 'before') {
      this.disconnect();
      return;
    }
    if (fault?.kind === 'status') {
      done(failure(fault.code, fault.details, fault.outcome));
      return;
    }
    try {
      const bytes = await this.api
        .method(method.path, 'unary')
        .invoke(body, incomingCall(readerOf(metadata)));
      if (name === 'Authenticate')
        this.api.logins.push(authService.methods.authenticate.request.decode(body).name);
      const response = method.response.decode(bytes) as { readonly header?: ResponseHeader };
      const header = {
        ...response.header,
        clusterId: this.api.clusterId,
        memberId: this.id,
        raftTerm: this.term,
      };
      const answer = method.response.encode({ ...response, header, ...this.#ownFields(name) }).finish();
      if (fault?.kind === 'wait') await fault.until;
      if (fault?.kind === 'disconnect') this.disconnect();
      else done(null, fault?.kind === 'malformed' ? Uint8Array.of(0xff, 0xff, 0xff) : answer);
    } catch (error) {
      done(this.#toFailure(error));
    }
  }

  /** What a member says of itself and its cluster. The API knows only one member. */
  #ownFields(name: string): object {
    switch (name) {
      case 'MemberList': {
        const known =
          this.members.length > 0 ? this.members : [{ id: this.id, name: 'fake', clientUrls: [] }];
        const members = known.map((each) =>
          Member.create({ ID: each.id, name: each.name, clientURLs: each.clientUrls }),
        );
        return { members };
      }
      case 'Status': {
        const sizes = { dbSize: 16_384, dbSizeInUse: 8_192, raftIndex: 12, raftAppliedIndex: 12 };
        return { ...sizes, leader: this.leader, raftTerm: this.term };
      }
      case 'Release':
        if (this.release === null) throw new ApiError('unimplemented', 'unknown method Release', 'none');
        return { version: this.release };
      case 'Describe':
        return { isOffered: this.offersFastWrites, voters: this.members, acknowledgements: 1 };
      default:
        return {};
    }
  }

  /** etcd does not state the outcome. */
  #toFailure(error: unknown): ReturnType<typeof failure> {
    if (!(error instanceof ApiError)) throw error;
    const { status, message, outcome, operationIndex } = error;
    const ended = failure(statusNumbers[status], message, this.api.hasSessions ? outcome : undefined);
    if (this.api.hasSessions && operationIndex !== undefined)
      ended.metadata.set('quorate-operation', String(operationIndex));
    return ended;
  }
}

type Done = sendUnaryData<Uint8Array>;
type WatchCall = ServerDuplexStream<Buffer, Uint8Array>;

function readerOf(metadata: Metadata): (name: string) => string | null {
  // Like etcd, it serves requests for any cluster.
  return (name) => (name === 'quorate-cluster' ? null : (metadata.get(name)[0]?.toString() ?? null));
}

function definitionOf(path: string, isStream: boolean): ServiceDefinition[string] {
  return {
    path,
    requestStream: isStream,
    responseStream: isStream,
    requestSerialize: toBuffer,
    requestDeserialize: (bytes: Buffer) => bytes,
    responseSerialize: toBuffer,
    responseDeserialize: (bytes: Buffer) => bytes,
  };
}

function failure(
  code: number,
  details: string,
  outcome?: string,
): { code: number; details: string; metadata: Metadata } {
  const metadata = new Metadata();
  if (outcome !== undefined) metadata.set('quorate-outcome', outcome);
  return { code, details, metadata };
}

function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
