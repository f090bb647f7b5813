import assert from 'node:assert/strict';
import { loadLibrary } from './libraries.ts';
import { requestTimeoutMs, type StoreClient } from './store-client.ts';

type Pipeline = {
  readonly length: number;
  set(key: string, value: string): Pipeline;
  publish(channel: string, message: string): Pipeline;
  call(command: string, ...args: number[]): Pipeline;
  exec(): Promise<[Error | null, unknown][] | null>;
};

type Connection = {
  connect(): Promise<void>;
  disconnect(): void;
  get(key: string): Promise<string | null>;
  watch(key: string): Promise<unknown>;
  info(section: string): Promise<string>;
  subscribe(channel: string): Promise<unknown>;
  pipeline(): Pipeline;
  multi(): Pipeline;
  on(event: 'message' | 'error', listener: (error: unknown) => void): void;
};

const writersMax = 4;

async function open(port: number, enableAutoPipelining = false): Promise<Connection> {
  const Valkey = loadLibrary<new (options: object) => Connection>('iovalkey');
  const connection = new Valkey({
    host: '127.0.0.1',
    port,
    enableAutoPipelining,
    lazyConnect: true,
    retryStrategy: null,
  });
  // Without retries, an error of the connection also rejects its commands.
  connection.on('error', () => connection.disconnect());
  await connection.connect();
  return connection;
}

/**
 * Sends the commands, and resolves when the primary and one replica have flushed them. Both waits concern only the writes
 * of their own connection. WAITAOF alone can wait a second for a replica's next report. After WAIT it asks at the right time.
 */
async function execDurably(pipeline: Pipeline): Promise<void> {
  const replies = await pipeline
    .call('WAIT', 1, requestTimeoutMs)
    .call('WAITAOF', 1, 1, requestTimeoutMs)
    .exec();
  assert(replies !== null);
  for (const [error] of replies) if (error !== null) throw error;
  const [primaries = 0, replicas = 0] = (replies.at(-1)?.[1] ?? []) as number[];
  if (primaries < 1 || replicas < 1) throw new Error('WAITAOF timed out before a majority had flushed');
}

/** Collects the puts of one iteration of the event loop into batches. A wait blocks its connection, so they take turns on several. */
class PutBatcher {
  readonly #writers: readonly Connection[];
  readonly #batchMax: number;
  #batch: { readonly pipeline: Pipeline; readonly done: PromiseWithResolvers<void> } | null = null;
  #batches = 0;

  constructor(writers: readonly Connection[], inFlight: number) {
    this.#writers = writers;
    this.#batchMax = Math.ceil(inFlight / writers.length);
  }

  put(key: string, text: string): Promise<void> {
    if (this.#batch === null) {
      const writer = this.#writers[this.#batches++ % this.#writers.length];
      assert(writer !== undefined);
      this.#batch = { pipeline: writer.pipeline(), done: Promise.withResolvers() };
      process.nextTick(() => this.#send());
    }
    const { pipeline, done } = this.#batch;
    if (pipeline.set(key, text).length >= this.#batchMax) this.#send();
    return done.promise;
  }

  #send(): void {
    this.#batch?.done.resolve(execDurably(this.#batch.pipeline));
    this.#batch = null;
  }
}

export async function connectValkey(port: number, inFlight: number): Promise<StoreClient> {
  // Automatic pipelining waits for the end of the event loop's iteration, which a lone request does not need.
  const main = await open(port, inFlight > 1);
  const writers = await Promise.all(Array.from({ length: Math.min(inFlight, writersMax) }, () => open(port)));
  const batcher = new PutBatcher(writers, inFlight);
  return {
    put: (key, { text }) => batcher.put(key, text),
    get: (key) => main.get(key),
    addOne: async (key) => {
      for (;;) {
        const [, count] = await Promise.all([main.watch(key), main.get(key)]);
        const replies = await main
          .multi()
          .set(key, String(Number(count) + 1))
          .exec();
        if (replies !== null) return execDurably(main.pipeline());
      }
    },
    watch: async (key, onEvent) => {
      const watcher = await open(port);
      watcher.on('message', onEvent);
      await watcher.subscribe(key);
      return {
        put: ({ text }) => execDurably(main.pipeline().set(key, text).publish(key, text)),
        [Symbol.asyncDispose]: async () => watcher.disconnect(),
      };
    },
    [Symbol.asyncDispose]: async () => {
      for (const connection of [main, ...writers]) connection.disconnect();
    },
  };
}

/** Rejects unless all replicas follow the primary on this port. */
export async function checkValkeyReplicas(port: number, replicas: number): Promise<void> {
  const connection = await open(port);
  try {
    const info = await connection.info('replication');
    assert.equal(info.match(/state=online/g)?.length ?? 0, replicas, 'a replica is missing');
  } finally {
    connection.disconnect();
  }
}
