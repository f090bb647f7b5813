import { discardUnfinishedEntry } from './apply/unfinished-entry.ts';
import type { Engine, EngineView } from './engine/engine.ts';
import { readAtOnce } from './sliced-read.ts';
import { discardPartlyInstalled, isPartlyInstalled } from './snapshot/snapshot-installation.ts';
import { isUnfinished } from './store-state.ts';

/**
 * Opens a view of an engine, after discarding a snapshot or an entry that a crash has interrupted. Each view reads all
 * metadata entries, which may be many, so an ordinary start opens only one. Throws an EngineError.
 */
export function openRecoveredView(engine: Engine): EngineView {
  const view = engine.openView();
  let isPartial: boolean;
  try {
    const facts = view.facts();
    isPartial = isPartlyInstalled(facts);
    if (!isPartial && !isUnfinished(facts)) return view;
  } catch (error) {
    view.close();
    throw error;
  }
  view.close();
  if (isPartial) discardPartlyInstalled(engine);
  else readAtOnce(discardUnfinishedEntry(engine));
  return engine.openView();
}
