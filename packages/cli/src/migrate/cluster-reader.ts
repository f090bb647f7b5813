import {
  type CallOptions,
  type KeyValue,
  type MemberStatus,
  type QuorateClient,
  QuorateError,
  type WatchEvent,
} from '@quorate/client';
import { readFittingPage } from '@quorate/protocol/pages';
import { CliError } from '../cli-error.ts';
import { exitCodeOf, exitCodes } from '../exit-code.ts';

const allKeys = { prefix: '' };
/** etcd counts all remaining keys for every page, so pages are as large as the memory allows. */
const page = { bytes: 8 * 1024 * 1024, keysMax: 10_000 };

export type ClusterReaderSettings = {
  /** Names it in errors. */
  readonly name: 'the source' | 'the target';
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
};

/** One cluster of a migration, etcd or Quorate, which is only read. Its errors say which of the two has failed. */
export class ClusterReader {
  readonly #client: QuorateClient;
  readonly settings: ClusterReaderSettings;

  constructor(client: QuorateClient, settings: ClusterReaderSettings) {
    this.#client = client;
    this.settings = settings;
  }

  async read<Result>(work: (client: QuorateClient, call: CallOptions) => Promise<Result>): Promise<Result> {
    try {
      return await work(this.#client, { signal: this.settings.signal });
    } catch (error) {
      throw this.#explained(error);
    }
  }

  /** The status of each endpoint, the leader's first. Rejects if none answers, or if they are of several clusters. */
  async statuses(): Promise<{ answers: [MemberStatus, ...MemberStatus[]]; failures: Error[] }> {
    const results = await Promise.allSettled(
      this.#client.endpoints.map(async (endpoint) => ({
        ...(await this.read((client, call) => client.status(endpoint, call))),
        endpoint,
      })),
    );
    const failures = results.flatMap((each) => (each.status === 'rejected' ? [each.reason as Error] : []));
    const [first, ...others] = results
      .flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
      .sort((a, b) => Number(b.isLeader) - Number(a.isLeader) || Number(a.isLearner) - Number(b.isLearner));
    if (first === undefined) throw failures[0] ?? new TypeError('a client has no endpoints');
    const foreign = others.find(({ clusterId }) => clusterId !== first.clusterId);
    if (foreign !== undefined) {
      throw new CliError(`${first.endpoint} and ${foreign.endpoint} belong to different clusters`, {
        hint: `Name only the members of ${this.settings.name} in one list.`,
      });
    }
    return { answers: [first, ...others], failures };
  }

  /** The current revision and its number of keys, by a linearizable read. */
  present(): Promise<{ readonly revision: number; readonly count: number }> {
    return this.read((client, call) => client.rangePage(allKeys, { countOnly: true, ...call }));
  }

  /** The oldest revision that can be read. No method of the API tells it without reading the whole history. */
  oldestRevision(readable: number): Promise<number> {
    return this.read(async (client, call) => {
      let [low, high] = [1, readable];
      while (low < high) {
        const revision = Math.floor((low + high) / 2);
        try {
          await client.get('\0', { revision, ...call });
          high = revision;
        } catch (error) {
          if (!hasCode(error, 'compacted')) throw error;
          low = revision + 1;
        }
      }
      return low;
    });
  }

  /** All keys at a revision, in order. Only one page is in memory, whose size follows from that of the page before. */
  async *keys(revision: number): AsyncGenerator<KeyValue, void> {
    let from: Uint8Array = Uint8Array.of(0);
    for (let wanted = 8; ; ) {
      const { page: answer, limit } = await this.read((client, call) =>
        readFittingPage(wanted, (limit) => client.rangePage({ from }, { revision, limit, ...call })),
      );
      yield* answer.items;
      const last = answer.items.at(-1);
      if (!answer.more || last === undefined) return;
      from = Buffer.concat([last.key, Uint8Array.of(0)]);
      const bytes = answer.items.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      wanted = Math.min(page.keysMax, limit * 4, Math.ceil((limit * page.bytes) / bytes));
    }
  }

  /** The changes of the revisions from `first` to `last`, which must exist. */
  async *changes(first: number, last: number, previous = false): AsyncGenerator<WatchEvent, void> {
    if (first > last) return;
    const { name, signal, timeoutMs } = this.settings;
    const watch = this.#client.watch(allKeys, { startRevision: first, previous, signal });
    const timer = setTimeout(() => void watch.close(), timeoutMs);
    try {
      for await (const { revision, events } of watch.batches()) {
        if (revision <= last) yield* events;
        if (revision >= last) return;
        timer.refresh();
      }
    } catch (error) {
      throw this.#explained(error);
    } finally {
      clearTimeout(timer);
    }
    throw new CliError(`cannot read ${name}: its changes up to revision ${last} did not come in time`, {
      exitCode: exitCodes.unavailable.code,
    });
  }

  #explained(error: unknown): unknown {
    if (!(error instanceof QuorateError)) return error;
    return new CliError(`cannot read ${this.settings.name}: ${error.message}`, {
      exitCode: exitCodeOf(error),
      hint: accessHints(this.settings)[error.code] ?? error.hint,
      cause: error,
    });
  }
}

/** Replaces the hints of the client that name options, because each cluster has its own options here. */
function accessHints({ name }: ClusterReaderSettings): Partial<Record<QuorateError['code'], string>> {
  const [flag, orSecret] =
    name === 'the source' ? ['--', ''] : ['--compare-', ', or give --cluster-secret-file'];
  const logIn = `Log in with ${flag}user as a user who has the role root.`;
  return {
    'permission-denied': logIn,
    unauthenticated: logIn,
    'tls-mismatch': 'Write https:// before endpoints with TLS, and http:// before others.',
    'unknown-authority': `Give the certificate of its CA with ${flag}cacert${orSecret}.`,
    'certificate-required': `Give a certificate that it trusts with ${flag}cert and ${flag}key${orSecret}.`,
    'wrong-server-name': `Use an endpoint that its certificate names, or give ${flag}server-name.`,
  };
}

/** Whether this is an error of the client with one of these codes, or was caused by one. */
export function hasCode(error: unknown, ...codes: readonly QuorateError['code'][]): boolean {
  const original = error instanceof CliError ? error.cause : error;
  return original instanceof QuorateError && codes.includes(original.code);
}
