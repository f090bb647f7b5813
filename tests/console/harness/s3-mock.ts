import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** One S3 bucket on a loopback port, for small objects. It checks no signature, and a listing has one page. */
export class S3Mock implements AsyncDisposable {
  readonly objects = new Map<string, Buffer>();
  /** Whether it refuses every request. */
  isDenying = false;
  readonly #server: Server = createServer((request, response) => void this.#answer(request, response));

  static async start(): Promise<S3Mock> {
    const mock = new S3Mock();
    await once(mock.#server.listen(0, '127.0.0.1'), 'listening');
    return mock;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server.close(), 'close');
    this.#server.closeAllConnections();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = new URL(request.url ?? '', this.endpoint);
    const key = decodeURIComponent(pathname).split('/').slice(2).join('/');
    const content = await buffer(request);
    const send = (status: number, body?: string | Buffer): void => void response.writeHead(status).end(body);
    if (this.isDenying) return send(403, '<Error><Code>AccessDenied</Code></Error>');
    if (key === '') return send(200, this.#list(searchParams));
    if (request.method === 'PUT') this.objects.set(key, content);
    if (request.method === 'DELETE') this.objects.delete(key);
    if (request.method !== 'GET') return send(200);
    return this.objects.has(key)
      ? send(200, this.objects.get(key))
      : send(404, '<Error><Code>NoSuchKey</Code></Error>');
  }

  #list(query: URLSearchParams): string {
    const prefix = query.get('prefix') ?? '';
    const entries = [...this.objects]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, { length }]) => {
        const slash = query.has('delimiter') ? key.indexOf('/', prefix.length) : -1;
        return slash === -1
          ? `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`
          : `<CommonPrefixes><Prefix>${key.slice(0, slash + 1)}</Prefix></CommonPrefixes>`;
      });
    return `<ListBucketResult>${[...new Set(entries)].join('')}</ListBucketResult>`;
  }
}
