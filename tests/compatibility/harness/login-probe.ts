import { Client, type ClientDuplexStream, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import {
  kvService,
  leaseService,
  type MethodDescription,
  PutRequest,
  RangeRequest,
  TxnRequest,
  WatchCreateRequest,
  type WatchResponse,
  watchService,
} from '@quorate/protocol';

/** The key that the probes read, write and watch. */
export const probedKey = 'probed';
/** The lease that the probes renew. */
export const probedLease = 1n;

const key = Buffer.from(probedKey);
const create = {
  requestUnion: { $case: 'createRequest', createRequest: WatchCreateRequest.create({ key }) },
} as const;

/** Makes each kind of call with one token, at etcd or Quorate, and never logs in. An answer is `ok` or an error's text. */
export class LoginProbe implements Disposable {
  readonly #endpoint: string;
  readonly #token: string;
  readonly #client: Client;
  readonly #streams: { cancel(): void }[] = [];

  constructor(endpoint: string, token: string) {
    this.#endpoint = endpoint;
    this.#token = token;
    this.#client = new Client(endpoint, credentials.createInsecure(), {
      'grpc.use_local_subchannel_pool': 1,
    });
  }

  async read(): Promise<string> {
    return this.#ask(kvService.methods.range, RangeRequest.create({ key }));
  }

  /** The answers to unary calls, over gRPC and at the gateway. */
  async calls(): Promise<Readonly<Record<string, string>>> {
    const put = PutRequest.create({ key });
    const success = [{ request: { $case: 'requestPut', requestPut: put } }] as const;
    return {
      read: await this.read(),
      'serializable read': await this.#ask(
        kvService.methods.range,
        RangeRequest.create({ key, serializable: true }),
      ),
      put: await this.#ask(kvService.methods.put, put),
      transaction: await this.#ask(kvService.methods.txn, TxnRequest.create({ success: [...success] })),
      'read at the gateway': await this.#post('kv/range'),
      'put at the gateway': await this.#post('kv/put'),
    };
  }

  /** Opens a watch stream with one watcher. Each call of the result resolves to the next answer on the stream. */
  watch(): () => Promise<string> {
    const stream = this.#open(watchService.methods.watch);
    stream.write(create);
    return answersOf(stream, ({ canceled, cancelReason }: WatchResponse) =>
      canceled ? `cancelled: ${cancelReason}` : 'ok',
    );
  }

  /** Opens a keep-alive stream. Each call of the result renews the lease. */
  keepAlive(): () => Promise<string> {
    const stream = this.#open(leaseService.methods.leaseKeepAlive);
    const next = answersOf(stream, () => 'ok');
    return async () => {
      stream.write({ ID: probedLease });
      return next();
    };
  }

  [Symbol.dispose](): void {
    for (const stream of this.#streams) stream.cancel();
    this.#client.close();
  }

  /** On the wire, a unary call is a stream with one request. */
  async #ask<Request, Response>(
    method: MethodDescription<Request, Response>,
    request: Request,
  ): Promise<string> {
    const stream = this.#open(method);
    stream.end(request);
    return answersOf(stream, () => 'ok')();
  }

  #open<Request, Response>(
    method: MethodDescription<Request, Response>,
  ): ClientDuplexStream<Request, Response> {
    const metadata = new Metadata();
    metadata.set('token', this.#token);
    const stream = this.#client.makeBidiStreamRequest(
      method.path,
      (request: Request) => Buffer.from(method.request.encode(request).finish()),
      (bytes) => method.response.decode(bytes),
      metadata,
    );
    this.#streams.push(stream);
    return stream;
  }

  async #post(path: string): Promise<string> {
    const response = await fetch(`http://${this.#endpoint}/v3/${path}`, {
      method: 'POST',
      headers: { authorization: this.#token, connection: 'close' },
      body: JSON.stringify({ key: key.toString('base64') }),
    });
    const { code, message } = (await response.json()) as { code?: number; message?: string };
    return response.ok ? 'ok' : `HTTP ${response.status}, ${code} ${message}`;
  }
}

function answersOf<Request, Response>(
  stream: ClientDuplexStream<Request, Response>,
  describe: (response: Response) => string,
): () => Promise<string> {
  const failure = new Promise<string>((resolve) => {
    stream.on('error', ({ code, details }: ServiceError) => resolve(`${code} ${details}`));
  });
  const responses = stream[Symbol.asyncIterator]();
  return async () =>
    responses.next().then(
      async ({ done, value }) => (done === true ? failure : describe(value as Response)),
      async () => failure,
    );
}
