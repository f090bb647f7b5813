const kib = 1024;
const mib = 1024 * kib;

/**
 * The pools of the budget. Each pool gets `percent` of the budget, up to `maxBytes`, beyond which more does not help. A
 * pool must hold `messagesMin` messages of the maximum size, or even an idle member would refuse the largest request.
 */
const pools = {
  /**
   * In-flight requests, and responses that clients have not read yet. A JSON request takes up to three times the
   * message size, and its connection gets only a part of the pool.
   */
  clients: { percent: 40, maxBytes: 768 * mib, messagesMin: 8 },
  /** Responses that are being read from the store. The largest response may take four fifths of the pool. */
  reads: { percent: 22, maxBytes: 320 * mib, messagesMin: 2 },
  /** Writes of this member's clients that wait for their commit. */
  writes: { percent: 12, maxBytes: 256 * mib, messagesMin: 2 },
  /** Entries that wait for the disk or for peers. The queues to the peers refer to the same entries. */
  replication: { percent: 8, maxBytes: 64 * mib, messagesMin: 2 },
  /** Events that wait for watch streams. */
  watchEvents: { percent: 8, maxBytes: 256 * mib, messagesMin: 1 },
  /** The long key ranges of watchers. */
  watchRanges: { percent: 4, maxBytes: 128 * mib, messagesMin: 1 },
  /** The cached records of large range responses. */
  listCache: { percent: 6, maxBytes: 64 * mib, messagesMin: 0 },
} as const;

/** Small resources, which are limited by count: one for every `budgetBytesEach` of the budget, up to `max`. */
const counts = {
  connections: { budgetBytesEach: 64 * kib, max: 16_384 },
  streams: { budgetBytesEach: 32 * kib, max: 32_768 },
  calls: { budgetBytesEach: 8 * kib, max: 65_536 },
  watchers: { budgetBytesEach: kib, max: 1_048_576 },
} as const;

/** The memory that a member may take for its work, besides its data and Node.js itself. */
export type MemoryBudget = {
  readonly totalBytes: number;
  /** The size of each pool. */
  readonly bytes: Readonly<Record<keyof typeof pools, number>>;
  /** The maximum number of each resource in use at once. */
  readonly counts: Readonly<Record<keyof typeof counts, number>>;
};

/** How much a message may exceed the maximum request size. The API allows the same overhead. */
const messageOverheadBytes = 512 * kib;
/** What a busy process takes besides its budget and its data: code, the young heap, and garbage. */
const runtimeBytes = 320 * mib;
const embeddedMaxBytes = 1024 * mib;
export const budgetLeastBytes = 64 * mib;

export function divideBudget(totalBytes: number): MemoryBudget {
  return {
    totalBytes,
    bytes: mapValues(pools, ({ percent, maxBytes }) => Math.min(maxBytes, (totalBytes * percent) / 100)),
    counts: mapValues(counts, ({ budgetBytesEach, max }) => Math.min(max, totalBytes / budgetBytesEach)),
  };
}

/** The smallest budget whose pools all have room for the largest request, in whole MiB. */
export function budgetMinBytes(requestMaxBytes: number): number {
  const messageBytes = requestMaxBytes + messageOverheadBytes;
  const needs = Object.values(pools).map(
    ({ percent, messagesMin }) => (messagesMin * messageBytes * 100) / percent,
  );
  return Math.ceil(Math.max(budgetLeastBytes, ...needs) / mib) * mib;
}

/**
 * The default budget for a process that may use `memoryBytes`: half of what the runtime leaves, so that the data has
 * the other half. An embedded member takes half as much. The budget always has room for the largest request.
 */
export function defaultBudgetBytes(
  memoryBytes: number,
  requestMaxBytes: number,
  isEmbedded: boolean,
): number {
  const half = (memoryBytes - runtimeBytes) / 2;
  const wanted = isEmbedded ? Math.min(half / 2, embeddedMaxBytes) : half;
  return Math.max(Math.round(wanted / mib) * mib, budgetMinBytes(requestMaxBytes));
}

function mapValues<Key extends string, Row>(
  table: Readonly<Record<Key, Row>>,
  amountOf: (row: Row) => number,
): Record<Key, number> {
  const entries = Object.entries<Row>(table).map(([key, row]) => [key, Math.floor(amountOf(row))]);
  return Object.fromEntries(entries) as Record<Key, number>;
}
