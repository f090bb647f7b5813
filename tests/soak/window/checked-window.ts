import { setTimeout as sleep } from 'node:timers/promises';
import type { QuorateClient } from '@quorate/client';
import { seededRandom } from '@quorate/raft/testing';
import { drawWorkload } from '@quorate/simulator';
import { readAll } from '../../chaos/auditor.ts';
import { CallHistory } from '../../chaos/call-history.ts';
import { ChaosClient } from '../../chaos/chaos-client.ts';
import { ChaosWatcher, judgeWatchers } from '../../chaos/chaos-watcher.ts';
import { judge } from '../../chaos/judge.ts';
import type { StoreAccess } from '../../chaos/store-access.ts';
import { eventually } from '../../system/harness/eventually.ts';
import { SmallStore } from './small-store.ts';

export type WindowPlan = {
  readonly number: number;
  readonly seed: number;
  readonly durationMs: number;
  /** Makes the pauses of clients this many times as long. */
  readonly pauseFactor: number;
  /** For each calling client, how it reaches the cluster. */
  readonly callers: readonly StoreAccess[];
  /** For each watching client, itself. */
  readonly watchers: readonly QuorateClient[];
};

/** The pause of a client between two calls, so that the cluster has time for the rest of the load. */
const thinkMeanMs = 40;
/** A window lasts until there are this many answered calls, however slow the machine is. */
const callsMin = 100;
/** All windows have keys below this one. */
export const windowsPrefix = 'soak/window/';

/**
 * Some time in which clients call keys of their own. Everything that they saw is then judged, and can be forgotten, which
 * keeps a run of days within its memory. Meanwhile watchers receive all changes of the store.
 */
export class CheckedWindow {
  readonly history = new CallHistory();
  readonly #plan: WindowPlan;
  readonly #store: SmallStore;
  readonly #watchers: readonly ChaosWatcher[];

  /** `firstRevision` is that of the next change in the store. */
  constructor(plan: WindowPlan, firstRevision: number) {
    this.#plan = plan;
    this.#store = new SmallStore(`${windowsPrefix}${plan.number}/`);
    this.#watchers = plan.watchers.map(
      (client, number) =>
        new ChaosWatcher(
          number,
          (startRevision) => client.watch({ prefix: '' }, { startRevision, previous: true }),
          firstRevision,
        ),
    );
  }

  /** Resolves when everything is judged, with explanations of violations. */
  async run(): Promise<readonly string[]> {
    const watches = Promise.all(this.#watchers.map((watcher) => watcher.run()));
    await Promise.race([this.#call(), watches]);
    const changes = await this.#hearEverything();
    await Promise.all(this.#watchers.map((watcher) => watcher.stop()));
    await watches;
    // Another part of the run compacts, and the small store knows nothing of that.
    const records = this.history.records.filter(
      ({ result }) => !(result?.type === 'refused' && result.code === 'compacted'),
    );
    const problems = [
      judgeWatchers(this.#watchers, this.#store.inWholeStore(records)),
      judge(this.#store.alone(records, changes)),
    ];
    return problems.filter((problem) => problem !== null);
  }

  async #call(): Promise<void> {
    const { seed, callers, durationMs, pauseFactor } = this.#plan;
    const workload = {
      ...drawWorkload(seededRandom(seed, 'soak.workload'), 'everything'),
      thinkMeanMs: thinkMeanMs * pauseFactor,
    };
    const clients = callers.map(
      (access, number) =>
        new ChaosClient({
          number,
          access: this.#store.within(access),
          history: this.history,
          random: seededRandom(seed, `soak.client.${number}`),
          workload: { ...workload, cancelChance: 0.01, weights: { ...workload.weights, compact: 0 } },
        }),
    );
    const calls = Promise.all(clients.map((client) => client.run()));
    await Promise.race([calls, this.#isLongEnough(durationMs)]);
    for (const client of clients) client.stop();
    await calls;
  }

  async #isLongEnough(durationMs: number): Promise<void> {
    await sleep(durationMs);
    await eventually(`${callsMin} calls are answered`, () => {
      const { answered } = this.history.counts;
      if (answered < callsMin) throw new Error(`${answered} are`);
    });
  }

  /**
   * Waits until the watchers have received all changes, and returns the revisions of those in the window. A change that
   * belongs to no answer is read, because otherwise nobody knows which unanswered call made it.
   */
  async #hearEverything(): Promise<readonly number[]> {
    const explained = new Set<number>();
    const [access] = this.#plan.callers;
    for (;;) {
      await this.#hearOf(this.history.latestRevision);
      const changes = this.#changes();
      const unexplained = changes.find(
        (revision) => !this.history.isClaimed(revision) && !explained.has(revision),
      );
      if (unexplained === undefined || access === undefined) return changes;
      await eventually(`revision ${unexplained} is read`, async () => {
        const answer = await this.history.call(-1, readAll(unexplained), this.#store.within(access));
        if (answer?.type !== 'range') throw new Error('the read failed');
      });
      explained.add(unexplained);
    }
  }

  async #hearOf(revision: number): Promise<void> {
    await eventually(`every watcher hears of revision ${revision}`, () => {
      const behind = this.#watchers.filter((watcher) => watcher.revision < revision);
      if (behind.length > 0) throw new Error(`${behind.length} are behind`);
    });
  }

  /** The revisions of the changes in the window, in ascending order. */
  #changes(): readonly number[] {
    const revisions = new Set<number>();
    for (const { told } of this.#watchers) {
      for (const change of told.keys()) {
        if (change.startsWith(this.#store.prefix)) {
          revisions.add(Number(change.slice(change.lastIndexOf('@') + 1)));
        }
      }
    }
    return [...revisions].toSorted((one, other) => one - other);
  }
}
