import type { CallOptions, KeyRange, KeyValue, QuorateClient, RangeOptions } from '@quorate/client';
import { numberOf } from './given.ts';
import { type JobRecord, type Meta, parseMeta, type QueueKeys, type Status } from './layout.ts';
import { fromJson } from './queue-transaction.ts';
import { convertStatus } from './records.ts';

/** A descending page costs the member a pass over the whole range, so pages of keys are large. */
const pageKeys = 10_000;

/** Positions as Redis takes them: both ends count, and a negative one counts from the end. */
export type Ranks = { readonly start: number; readonly end: number; readonly isAscending: boolean };

export const allRanks: Ranks = { start: 0, end: -1, isAscending: true };

/** Reads of one queue for one call, outside of a transaction. */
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

  /** Both parts of a job at one revision. */
  async job(id: string, keys: QueueKeys = this.keys): Promise<{ content: JobRecord; status: Status } | null> {
    const [record, status] = await this.client.getMany([keys.job(id), keys.status(id)], this.callOptions);
    const content = fromJson<JobRecord>(record?.text() ?? null);
    return (
      content && {
        content,
        status: convertStatus(fromJson<Status>(status?.text() ?? null) ?? content.initial),
      }
    );
  }

  async status(id: string): Promise<Status | null> {
    return (await this.json<Status>(this.keys.status(id))) ?? (await this.job(id))?.status ?? null;
  }

  async list(range: KeyRange, options: RangeOptions = {}): Promise<KeyValue[]> {
    const pageSize = options.keysOnly === true ? pageKeys : 500;
    const entries: KeyValue[] = [];
    for await (const entry of this.client.range(range, { pageSize, ...options, ...this.callOptions }))
      entries.push(entry);
    return entries;
  }

  /** Some of the entries with a prefix, in the order that `ranks` asks for, and the number of all. */
  async slice(
    prefix: string,
    ranks: Ranks,
    keysOnly: boolean,
  ): Promise<{ entries: KeyValue[]; count: number }> {
    const { count, revision } = await this.client.rangePage(
      { prefix },
      { countOnly: true, ...this.callOptions },
    );
    const [start, end] = boundsOf(ranks, count);
    if (start >= end) return { entries: [], count };
    // Read from the nearer end of the range.
    const isReversed = count - start < end || (count - start === end && !ranks.isAscending);
    const order = isReversed === ranks.isAscending ? 'descending' : 'ascending';
    const limit = isReversed ? count - start : end;
    const read = await this.list({ prefix }, { revision, keysOnly, order, limit });
    const entries = read.slice(limit - (end - start));
    return { entries: isReversed ? entries.reverse() : entries, count };
  }
}

/** The first position, and the one after the last. */
export function boundsOf({ start, end }: Pick<Ranks, 'start' | 'end'>, count: number): [number, number] {
  const [first, last] = [numberOf(start), numberOf(end)].map((rank) => (rank < 0 ? count + rank : rank)) as [
    number,
    number,
  ];
  return [Math.max(0, first), Math.max(0, Math.min(count, last + 1))];
}
