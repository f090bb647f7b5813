import type { CallOptions, KeyRange, KeyValue, QuorateClient } from '@quorate/client';
import { ExpiryReader } from '@quorate/admin/transfer';
import { ClusterClock } from '../connection/cluster-clock.ts';
import { toExportedLine } from '../format/exported-lines.ts';
import { leaseSourceOf } from './lease-source.ts';

/** The leases of a page are asked for together, so that no key waits for a round trip of its own. */
const pageMaxKeys = 500;
const pageMaxBytes = 4 * 1024 ** 2;

/** Reads the keys of a cluster with their expiry. */
export class KeyExport {
  readonly #client: QuorateClient;
  readonly #call: CallOptions;
  readonly #reader: ExpiryReader<KeyValue>;

  constructor(client: QuorateClient, call: CallOptions) {
    this.#client = client;
    this.#call = call;
    const clock = new ClusterClock(client, call);
    const many = { ...call, chunked: true };
    this.#reader = new ExpiryReader<KeyValue>({
      leaseOf: ({ lease }) => lease,
      ...leaseSourceOf(client, call, clock),
      readAgain: (entries) =>
        client.getMany(
          entries.map(({ key }) => key),
          many,
        ),
    });
  }

  get counts(): ExpiryReader<KeyValue>['counts'] {
    return this.#reader.counts;
  }

  /** The text of the export, some lines at a time. */
  async *text(range: KeyRange): AsyncGenerator<string, void> {
    let page: KeyValue[] = [];
    let bytes = 0;
    for await (const entry of this.#client.range(range, { ...this.#call, pageSize: 'auto' })) {
      page.push(entry);
      bytes += entry.key.length + entry.value.length;
      if (page.length < pageMaxKeys && bytes < pageMaxBytes) continue;
      yield await this.#linesOf(page);
      [page, bytes] = [[], 0];
    }
    if (page.length > 0) yield await this.#linesOf(page);
  }

  async #linesOf(page: readonly KeyValue[]): Promise<string> {
    const found = await this.#reader.read(page);
    return found.map(({ entry: { key, value }, expiry }) => toExportedLine({ key, value, expiry })).join('');
  }
}
