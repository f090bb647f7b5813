import type { Event } from '@quorate/protocol';
import type { ChangeRun } from './change-run.ts';
import type { WatcherGroup, WatcherIndex } from './watcher-index.ts';
import type { Watcher } from './watcher.ts';

/** Collects changes for the watchers of an index, once for each group of equal watchers, and gives them to their streams. */
export class Delivery {
  readonly #watchers: WatcherIndex;
  /** More events are not copied into one list. Only a large revision has so many. */
  readonly #listMaxEvents: number;
  readonly #runs = new Map<WatcherGroup, ChangeRun[]>();

  constructor(watchers: WatcherIndex, sliceMaxChanges: number) {
    this.#listMaxEvents = 2 * sliceMaxChanges;
    this.#watchers = watchers;
  }

  /** Adds the next changes. Returns the number of groups that watch some of their keys. */
  add(run: ChangeRun): number {
    let groups = 0;
    this.#watchers.visit(run, (group, part) => {
      groups += 1;
      if (!(part.first.isDeletion ? group.wantsDeletions : group.wantsPuts)) return;
      // Read the previous states now: a compaction may remove them before they are sent.
      part.events(group.wantsPrevious);
      const runs = this.#runs.get(group);
      if (runs === undefined) this.#runs.set(group, [part]);
      else runs.push(part);
    });
    return groups;
  }

  /**
   * Sends the events, with which the watchers have everything up to `revision`. No watcher may start between two of the
   * changes. Returns the watchers whose streams had no room.
   */
  send(revision: number): Watcher[] {
    const refused: Watcher[] = [];
    for (const [{ watchers, wantsPrevious }, runs] of this.#runs) {
      const { first } = runs[0] as ChangeRun;
      const isLarge = runs.reduce((sum, { changes }) => sum + changes.length, 0) > this.#listMaxEvents;
      let events: readonly Event[] | null = null;
      for (const watcher of watchers) {
        if (!watcher.wants(first)) continue;
        const { stream } = watcher;
        if (!stream.hasRoom) refused.push(watcher);
        else if (isLarge && stream.tellRuns !== undefined) stream.tellRuns(watcher, runs, revision);
        else stream.tell(watcher, (events ??= joined(runs, wantsPrevious)), revision);
      }
    }
    return refused;
  }
}

function joined(runs: readonly ChangeRun[], withPrevious: boolean): readonly Event[] {
  if (runs.length === 1) return (runs[0] as ChangeRun).events(withPrevious);
  const events: Event[] = [];
  for (const run of runs) for (const event of run.events(withPrevious)) events.push(event);
  return events;
}
