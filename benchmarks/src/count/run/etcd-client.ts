import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2, { type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import net from 'node:net';
import {
  Compare_CompareTarget as CompareTarget,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from '@quorate/protocol';

/** A gRPC message begins with a flag and its length. */
const prefixBytes = 5;
const windowBytes = 16 * 1024 * 1024;

/** Makes a unary call for each request, as etcd's clients do. Its own steps are not counted. */
export class EtcdClient {
  readonly #session: ClientHttp2Session;

  private constructor(session: ClientHttp2Session) {
    this.#session = session;
  }

  static async connect(host: string, port: number): Promise<EtcdClient> {
    const socket = net.connect({ host, port });
    await once(socket, 'connect');
    const session = http2.connect(`http://${host}:${port}`, { createConnection: () => socket });
    await once(session, 'connect');
    session.setLocalWindowSize(windowBytes);
    return new EtcdClient(session);
  }

  /** Resolves to the revision of the put. */
  async put(key: string, value: string): Promise<number> {
    const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
    const { header } = PutResponse.decode(await this.#call('Put', PutRequest.encode(request).finish()));
    assert(header !== undefined, 'the answer to a put has no header');
    return header.revision;
  }

  async get(key: string): Promise<RangeResponse> {
    const request = RangeRequest.create({ key: Buffer.from(key) });
    return RangeResponse.decode(await this.#call('Range', RangeRequest.encode(request).finish()));
  }

  /** Writes a key if it still has this revision, and otherwise reads it, as kube-apiserver does. */
  async putIfUnchanged(name: string, value: string, modRevision: number): Promise<TxnResponse> {
    const key = Buffer.from(name);
    const request = TxnRequest.create({
      compare: [{ key, target: CompareTarget.MOD, targetUnion: { $case: 'modRevision', modRevision } }],
      success: [{ request: { $case: 'requestPut', requestPut: { key, value: Buffer.from(value) } } }],
      failure: [{ request: { $case: 'requestRange', requestRange: { key } } }],
    });
    return TxnResponse.decode(await this.#call('Txn', TxnRequest.encode(request).finish()));
  }

  async #call(method: string, request: Uint8Array): Promise<Uint8Array> {
    const body = Buffer.concat([Buffer.alloc(prefixBytes), request]);
    body.writeUInt32BE(request.length, 1);
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.KV/${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const headers: IncomingHttpHeaders = {};
    const chunks: Buffer[] = [];
    const note = (more: IncomingHttpHeaders): void => void Object.assign(headers, more);
    stream.on('response', note).on('trailers', note);
    stream.on('data', (chunk: Buffer) => chunks.push(chunk)).end(body);
    await once(stream, 'close');
    assert.equal(headers['grpc-status'], '0', `${method} failed: ${String(headers['grpc-message'])}`);
    return Buffer.concat(chunks).subarray(prefixBytes);
  }
}
