import {
  type CallOptions,
  type Comparison,
  type Operation,
  operation,
  type QuorateClient,
  QuorateError,
  transactionOperationsMax,
} from '@quorate/client';

/** The lengths of a list of operations and of all lists that enclose it must add up to 128 at most. So short lists allow deep nesting. */
const listMax = 16;

/** Groups operations into nested transactions until one list takes them. */
export function nested(operations: readonly Operation[]): readonly Operation[] {
  if (operations.length <= listMax) return operations;
  return nested(groupsOf(operations).map((success) => operation.transaction({ success })));
}

/**
 * Commits any number of writes if any number of conditions hold. Resolves to the revision, or to null if a condition fails.
 *
 * One list takes only 128 conditions. So more go into nested transactions that read `key` at a future revision if they
 * fail. The store then refuses the whole commit.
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
