import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';

export type KeyValue = {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly lease?: string;
};

/** An answer with only the revision of its header, or the `code` and `message` of an error. */
export type Answer = { readonly revision?: number; readonly [field: string]: unknown };

type WatchAnswer = {
  readonly canceled?: true;
  readonly compact_revision?: string;
  readonly events?: readonly { readonly kv: KeyValue }[];
};

export function base64(bytes: string | Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}

export const allKeys = { key: base64('\0'), range_end: base64('\0') };

/** A client of etcd's JSON gateway. It has none of Quorate's code, so it sees every field of both stores. */
export class Gateway {
  readonly endpoint: string;
  readonly #token: string | null;

  constructor(endpoint: string, token: string | null = null) {
    this.endpoint = endpoint;
    this.#token = token;
  }

  async login(name: string, password: string): Promise<Gateway> {
    const { token } = await this.succeed('auth/authenticate', { name, password });
    return new Gateway(this.endpoint, String(token));
  }

  /** `path` is below `/v3/`. */
  async call(path: string, body: object = {}): Promise<Answer> {
    const response = await this.#post(path, body);
    const { header, ...fields } = (await json(response)) as { header?: { revision?: string } } & Answer;
    if (response.statusCode !== 200) return { code: fields['code'], message: fields['message'] };
    return { ...fields, revision: Number(header?.revision ?? 0) };
  }

  async succeed(path: string, body: object = {}): Promise<Answer & { readonly revision: number }> {
    const { revision, ...fields } = await this.call(path, body);
    assert(revision !== undefined, `${path} at ${this.endpoint}: ${JSON.stringify(fields)}`);
    return { ...fields, revision };
  }

  /** Reads a key that must exist. */
  async get(key: string): Promise<KeyValue> {
    const { kvs = [] } = await this.succeed('kv/range', { key: base64(key) });
    const [found] = kvs as readonly KeyValue[];
    assert(found !== undefined, `there is no ${key}`);
    return found;
  }

  async revision(): Promise<number> {
    return (await this.succeed('kv/range', { key: base64('any') })).revision;
  }

  /** The events of all keys in these revisions, or the compaction that ends the watch. `last` must have an event. */
  async events(first: number, last: number): Promise<readonly object[]> {
    const response = await this.#post('watch', {
      create_request: { ...allKeys, start_revision: first, prev_kv: true },
    });
    const seen: object[] = [];
    try {
      for await (const line of createInterface(response)) {
        const { result } = JSON.parse(line) as { result?: WatchAnswer };
        assert(result !== undefined, line);
        if (result.canceled) return [...seen, { compacted: result.compact_revision }];
        seen.push(...(result.events ?? []));
        if (Number(result.events?.at(-1)?.kv.mod_revision) >= last) return seen;
      }
    } finally {
      response.destroy();
    }
    return assert.fail(`the watch at ${this.endpoint} has ended before revision ${last}`);
  }

  /** Each request has its own connection, because the store behind the endpoint changes. */
  async #post(path: string, body: object): Promise<IncomingMessage> {
    const headers = this.#token === null ? {} : { authorization: this.#token };
    const sent = request(`http://${this.endpoint}/v3/${path}`, { method: 'POST', headers, agent: false });
    sent.end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return response;
  }
}
