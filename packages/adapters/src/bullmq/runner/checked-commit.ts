import {
  type CallOptions,
  type Comparison,
  type Operation,
  operation,
  type QuorateClient,
  QuorateError,
  transactionOperationsMax,
} from '@quorate/client';

/**
 * The most operations in one list of a nested transaction. The store allows 128 for a list and all its enclosing lists
 * together, so short lists allow deep nesting.
 */
const listMax = 16;

/** Wraps operations in nested transactions, until the outermost list has at most `listMax` entries. */
export function nested(operations: readonly Operation[]): readonly Operation[] {
  if (operations.length <= listMax) return operations;
  return nested(groupsOf(operations).map((success) => operation.transaction({ success })));
}

/**
 * Commits any number of writes if all conditions hold. Resolves to the commit's revision, or to null if a condition
 * fails.
 *
 * A transaction takes only 128 conditions, so more are spread over nested transactions. A failed nested transaction
 * would not stop the other writes. Therefore its failure branch reads `key` at a future revision, and that error makes
 * the store refuse the whole commit.
 */
export async function commitIf(
  client: QuorateClient,
  conditions: readonly Comparison[],
  writes: readonly Operation[],
  { key, ...callOptions }: CallOptions & { readonly key: string },
): Promise<number | null> {
  const transaction = client.transaction();
  if (Math.max(conditions.length, writes.length) <= transactionOperationsMax) {
    const { succeeded, revision } = await transaction
      .if(...conditions)
      .then(...writes)
      .commit(callOptions);
    return succeeded ? revision : null;
  }
  const failure = [operation.get(key, { revision: Number.MAX_SAFE_INTEGER })];
  const guards = groupsOf(conditions).map((group) => operation.transaction({ conditions: group, failure }));
  try {
    return (await transaction.then(...nested([...guards, ...writes])).commit(callOptions)).revision;
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'future-revision' && error.outcome === 'none')
      return null;
    throw error;
  }
}

function groupsOf<Item>(items: readonly Item[]): Item[][] {
  const count = Math.ceil(items.length / listMax);
  return Array.from({ length: count }, (_, index) => items.slice(index * listMax, (index + 1) * listMax));
}
