import type { CallOptions, KeyRange, KeyValue, QuorateClient, RangeOptions } from '@quorate/client';
import { type JobRecord, type Meta, parseMeta, type QueueKeys, type Status } from './layout.ts';
import { fromJson } from './queue-transaction.ts';
import { convertStatus } from './records.ts';

const pageKeys = 10_000;

export type StoredJob = { readonly content: JobRecord; readonly status: Status };

/** Reads one queue outside a transaction. All its requests have the signal and timeout of one call of BullMQ. */
export class QueueReader {
  readonly client: QuorateClient;
  readonly keys: QueueKeys;
  readonly callOptions: CallOptions & { readonly signal: AbortSignal };

  constructor(
    client: QuorateClient,
    keys: QueueKeys,
    callOptions: CallOptions & { readonly signal: AbortSignal },
  ) {
    this.client = client;
    this.keys = keys;
    this.callOptions = callOptions;
  }

  async text(key: string): Promise<string | null> {
    return (await this.client.get(key, this.callOptions))?.text() ?? null;
  }

  async json<Value>(key: string): Promise<Value | null> {
    return fromJson(await this.text(key));
  }

  async meta(): Promise<Meta> {
    return parseMeta(this.keys, await this.text(this.keys.meta));
  }

  async revision(): Promise<number> {
    return (await this.client.rangePage({ key: this.keys.meta }, { countOnly: true, ...this.callOptions }))
      .revision;
  }

  async count(range: KeyRange, revision = 0): Promise<number> {
    return this.client.count(range, { revision, ...this.callOptions });
  }

  /** Reads the values of any number of keys at one revision. The value of a missing key is null. */
  async texts(keys: readonly string[]): Promise<(string | null)[]> {
    const entries = await this.client.getMany(keys, { chunked: true, ...this.callOptions });
    return entries.map((entry) => entry?.text() ?? null);
  }

  async jobs(
    names: readonly { readonly keys: QueueKeys; readonly id: string }[],
  ): Promise<(StoredJob | null)[]> {
    const texts = await this.texts(names.flatMap(({ keys, id }) => [keys.job(id), keys.status(id)]));
    return names.map((_, index) => storedJob(texts[2 * index] ?? null, texts[2 * index + 1] ?? null));
  }

  async status(id: string): Promise<Status | null> {
    return (
      (await this.json<Status>(this.keys.status(id))) ??
      (await this.jobs([{ keys: this.keys, id }]))[0]?.status ??
      null
    );
  }

  async list(range: KeyRange, options: RangeOptions = {}): Promise<KeyValue[]> {
    const pageSize = options.keysOnly === true ? pageKeys : 500;
    const entries: KeyValue[] = [];
    for await (const entry of this.client.range(range, { pageSize, ...options, ...this.callOptions }))
      entries.push(entry);
    return entries;
  }
}

/** Parses a job from the values of its keys `job/ID` and `status/ID`. Returns null if the job does not exist. */
export function storedJob(record: string | null, status: string | null): StoredJob | null {
  const content = fromJson<JobRecord>(record);
  return content && { content, status: convertStatus(fromJson<Status>(status) ?? content.initial) };
}
