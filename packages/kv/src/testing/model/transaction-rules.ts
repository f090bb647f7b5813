import { includes, type KeyRange, type Transaction, type TransactionOperation } from './store-operation.ts';

/** A change that a transaction may make, and its path: the list and the index at each level of nesting. */
type Change = {
  readonly path: readonly { readonly list: 'success' | 'failure'; readonly place: number }[];
  readonly kind: 'put' | 'delete';
  readonly range: KeyRange;
};

/** Whether the API refuses the transaction, because it may change a key twice. */
export function changesKeyTwice(transaction: Transaction): boolean {
  const changes = changesOf(transaction, []);
  return changes.some((a, index) =>
    changes.slice(index + 1).some((b) => !areExclusive(a, b) && areOfSameKey(a, b)),
  );
}

function changesOf(transaction: Transaction, path: Change['path']): Change[] {
  return (['success', 'failure'] as const).flatMap((list) =>
    transaction[list].flatMap((operation, place) =>
      changesOfOperation(operation, [...path, { list, place }]),
    ),
  );
}

function changesOfOperation(operation: TransactionOperation, path: Change['path']): Change[] {
  switch (operation.type) {
    case 'put':
    case 'increment':
      return [{ path, kind: 'put', range: { type: 'key', key: operation.key } }];
    case 'delete':
      return [{ path, kind: 'delete', range: operation.range }];
    case 'transaction':
      return changesOf(operation, path);
    case 'range':
      return [];
  }
}

/** Only one of the two lists of a transaction is executed. */
function areExclusive(a: Change, b: Change): boolean {
  for (const [level, step] of a.path.entries()) {
    const other = b.path[level];
    if (other === undefined) return false;
    if (step.list !== other.list) return true;
    if (step.place !== other.place) return false;
  }
  return false;
}

function areOfSameKey(a: Change, b: Change): boolean {
  if (a.range.type === 'key' && a.kind === 'put') return includes(b.range, a.range.key);
  return b.range.type === 'key' && b.kind === 'put' && includes(a.range, b.range.key);
}
