export type { Conflict } from './undo/change-writer.ts';
export type { Action, Difference, Shown, ShownValue } from './undo/difference.ts';
export { type Cluster, type Entry, hasCode, type Pair, revisionOf } from './undo/entries.ts';
export { UndoJournal } from './undo/journal.ts';
export {
  type TargetState,
  type TargetLease,
  type TargetMoment,
  type TargetStateSource,
  pastInHistory,
  targetStateInStore,
} from './undo/target-state.ts';
export { forgetfulVersion } from './undo/target-leases.ts';
export type { OnProgress, Preview, UndoRequest } from './undo/plan.ts';
export { Undo } from './undo/undo.ts';
export { UndoError } from './undo/undo-error.ts';
