import type { History, OperationRecord } from './history.ts';
import type { Model } from './model.ts';
import type { SearchPoint } from './search-memory.ts';
import type { PreparedHistory } from './prepared-history.ts';

/** Explains why a history is not linearizable, by the end of its shortest beginning that has no valid order. */
export type Violation<State, Operation, Result> = {
  /** The first operation whose result contradicts every order. */
  readonly failing: OperationRecord<Operation, Result>;
  /** The other operations that were running when it returned. */
  readonly concurrent: History<Operation, Result>;
  /** A valid order of the operations before it, oldest first. */
  readonly order: History<Operation, Result>;
  /** The possible states of the object before the failing operation, or some of them if there are very many. */
  readonly states: readonly State[];
  /** The explanation as text. */
  readonly text: string;
};

/** The most items of each list in the text. */
const shownMax = 12;
/** The most points whose states are compared, because there may be many, and comparing earlier revisions takes long. */
const comparedMax = 1_000;

export function describeViolation<State, Operation, Result>(
  model: Model<State, Operation, Result>,
  history: History<Operation, Result>,
  prepared: PreparedHistory,
  outcome: {
    readonly position: number;
    readonly reached: readonly SearchPoint<State>[];
    readonly order: readonly number[];
  },
): Violation<State, Operation, Result> {
  const pick = (positions: readonly number[]): History<Operation, Result> =>
    positions.flatMap((position) => history[position] ?? []);
  const { position } = outcome;
  const [failing] = pick(prepared.returns.slice(position, position + 1));
  if (failing === undefined) throw new RangeError('the search did not stop at a return');
  const unknown = prepared.unknown.slice(0, prepared.unknownCount[position] ?? 0);
  const concurrent = pick([...(prepared.open[position] ?? []).slice(1), ...unknown]);
  const order = pick(outcome.order);
  const states = distinct(
    model,
    outcome.reached.map((point) => point.state),
  );
  const line = (record: OperationRecord<Operation, Result>): string => `  ${describeRecord(model, record)}`;
  const text = [
    'No order of the operations explains the result of:',
    line(failing),
    `The ${position} operations that returned before it can be ordered; the store is then one of ${states.length}:`,
    // States that differ only in earlier revisions have the same description.
    ...shorten([...new Set(states.map((state) => `  ${model.describeState(state)}`))]),
    order.length === 0 ? 'Nothing was ordered before it.' : 'An order that leads there ends with:',
    ...(order.length > shownMax ? [`  ... ${order.length - shownMax} earlier`] : []),
    ...order.slice(-shownMax).map(line),
    concurrent.length === 0
      ? 'Nothing else was running.'
      : 'Running at the same time, so free to come before or after:',
    ...shorten(concurrent.map(line)),
  ].join('\n');
  return { failing, concurrent, order, states, text };
}

export function describeRecord<State, Operation, Result>(
  model: Model<State, Operation, Result>,
  record: OperationRecord<Operation, Result>,
): string {
  const what = model.describeOperation(record.operation, record.result);
  const until = record.return === null ? 'never answered' : `returned ${record.return}`;
  return `client ${record.client}: ${what}  [invoked ${record.invoke}, ${until}]`;
}

function shorten(lines: readonly string[]): readonly string[] {
  if (lines.length <= shownMax) return lines;
  return [...lines.slice(0, shownMax), `  ... ${lines.length - shownMax} more`];
}

function distinct<State>(model: Model<State, never, never>, states: readonly State[]): readonly State[] {
  const kept: State[] = [];
  for (const state of states.slice(0, comparedMax)) {
    if (!kept.some((known) => known === state || model.equals(known, state))) kept.push(state);
    if (kept.length > shownMax * 10) break;
  }
  return kept;
}
