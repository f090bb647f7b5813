import type { Engine } from '../engine/engine.ts';
import type { SlicedRead } from '../sliced-read.ts';
import { decodeState, encodeState, isUnfinished } from '../store-state.ts';

/** The number of records that one commit removes. */
const removalMaxRecords = 4096;

/**
 * Removes the records of an entry that was being applied in slices when the member stopped. The engine then has the
 * state before that entry, and the log supplies it again. A crash during the removal does no harm, because the mark of
 * the unfinished entry is cleared last.
 */
export function* discardUnfinishedEntry(engine: Engine): SlicedRead<void> {
  const view = engine.openView();
  let facts;
  try {
    facts = view.facts();
  } finally {
    view.close();
  }
  if (!isUnfinished(facts)) return;
  const state = decodeState(facts);
  for (;;) {
    const removedPositions = engine
      .readFrom(state.nextPosition, removalMaxRecords)
      .map(({ position }) => position);
    if (removedPositions.length === 0) break;
    engine.commit({ records: [], removedPositions, facts: [], removedFacts: [] });
    yield;
  }
  engine.commit({ records: [], removedPositions: [], facts: [encodeState(state)], removedFacts: [] });
}
