import assert from 'node:assert/strict';
import { type KeyRange, QuorateError, type Watch } from '@quorate/client';
import type { RandomStream } from '@quorate/raft/testing';
import type { WatchPlan } from '../plan/plan.ts';
import { outcomeOf, type Program } from './programs.ts';
import {
  describeState,
  type Listing,
  toToldEvent,
  type WatchRecord,
  type Watched,
  type WatchSession,
} from './watch-record.ts';
import type { WatchRecorder } from './watch-recorder.ts';

/** Lists are read in pages of one key, with this mean pause, so that many writes come between. */
const listPauseMs = 20;
/** The mean time that a slow client needs for a message. */
const slowPaceMs = 100;

/**
 * A program with some watches, which share a stream. It may read slowly, and its stream breaks from time to time. It
 * records what the client delivers, and its recorder what the members send.
 */
export class WatchingProgram {
  readonly #program: Program;
  readonly #plan: WatchPlan;
  readonly #records: WatchRecord[];
  readonly #recorder: WatchRecorder;
  /** The current watch of each loop, by its name. Null while it has none. */
  readonly #watches = new Map<string, Watch | null>();
  #isFinishing = false;

  constructor(program: Program, plan: WatchPlan, records: WatchRecord[], recorder: WatchRecorder) {
    this.#program = program;
    this.#plan = plan;
    this.#records = records;
    this.#recorder = recorder;
    const { process, random } = program;
    if (random.chance(plan.slowChance))
      recorder.pace = async () => process.sleep(random.exponential(slowPaceMs));
  }

  /** Runs `count` watches of the keys `k0` and up. Never resolves. */
  async run(count: number, keys: number): Promise<void> {
    const { name, random } = this.#program;
    const loops = Array.from({ length: count }, async (_, number) =>
      this.#follow(`${name}.${number}`, drawWatched(random, keys)),
    );
    await Promise.all([...loops, this.#wander(), this.#askForProgress()]);
  }

  /** Reads at full speed, and stays at its member, to receive all events. */
  finish(): void {
    this.#isFinishing = true;
    this.#recorder.pace = null;
  }

  /** Lets members send many messages for each round trip. It sends them nothing, so a watcher that is stuck stays so. */
  widenWindow(revision: number): void {
    const { name, process, trace } = this.#program;
    if (this.behind(revision).length > 0) trace.story(name, 'is still behind, and widens its window');
    process.widenWindow();
  }

  /** Describes the watches that have not delivered all their events up to a revision. */
  behind(revision: number): readonly string[] {
    return [...this.#watches]
      .filter(([, watch]) => watch === null || watch.revision < revision)
      .map(([name, watch]) => `${name} (${watch === null ? 'no watch' : `at ${watch.revision}`})`);
  }

  /** Watches for ever: from now, from the past, from the future or after a list, and again after each compaction. */
  async #follow(name: string, watched: Watched): Promise<void> {
    const { client, process, random } = this.#program;
    const { start: from, end: to, wantsPrevious: previous, without } = watched;
    const range = to === null ? { from } : to === `${from}\0` ? { key: from } : { from, to };
    const only = without === null ? {} : ({ only: without === 'put' ? 'deletions' : 'puts' } as const);
    const options = { previous, ...only, progress: random.chance(0.5) };
    this.#watches.set(name, null);
    await process.sleep(random.integer(3000));
    let asked = random.pick([0, 0, 1, random.between(2, 100)]);
    const listed = asked === 0 && random.chance(0.5) ? await outcomeOf(this.#list(range)) : null;
    let listing = listed instanceof QuorateError ? null : listed;
    if (listing !== null) asked = listing.revision + 1;
    for (; ; listing = null) {
      const session: WatchSession = { member: 'the client', asked, start: asked || null, told: [] };
      this.#records.push({ name, watched, listing, sessions: [session] });
      const watch = client.watch(range, { ...options, startRevision: asked });
      this.#watches.set(name, watch);
      const error = await outcomeOf(receive(watch, session));
      assert(error !== undefined, 'a watch ends only with an error');
      // The client must get over everything else.
      if (error.code !== 'compacted' || error.compactedRevision === null) throw error;
      session.told.push({ type: 'compacted', compactedRevision: error.compactedRevision });
      asked = error.compactedRevision;
      await process.sleep(random.exponential(20));
    }
  }

  async #list(range: KeyRange): Promise<Listing> {
    const { client, process, random } = this.#program;
    const { revision } = await client.rangePage(range, { countOnly: true });
    const states = new Map<string, string>();
    for await (const entry of client.range(range, { revision, pageSize: 1 })) {
      states.set(entry.keyText(), describeState(entry));
      await process.sleep(random.exponential(listPauseMs));
    }
    return { member: 'the client', revision, states };
  }

  async #wander(): Promise<void> {
    const { process, random } = this.#program;
    while (!this.#isFinishing) {
      this.#recorder.breakStreams();
      await process.sleep(random.exponential(this.#plan.wanderMeanMs));
    }
  }

  async #askForProgress(): Promise<void> {
    const { process, random } = this.#program;
    for (;;) {
      await process.sleep(this.#isFinishing ? 100 : random.exponential(this.#plan.progressMeanMs));
      random.pick([...this.#watches.values()])?.requestProgress();
    }
  }
}

/** Records the batches of a watch until it fails. */
async function receive(watch: Watch, session: WatchSession): Promise<undefined> {
  for await (const { revision, events } of watch.batches()) {
    session.start ??= events.length === 0 ? revision + 1 : revision;
    const told = events.map(({ type, entry, previous }) => toToldEvent(type, entry, previous ?? undefined));
    session.told.push(
      told.length === 0 ? { type: 'progress', revision } : { type: 'events', revision, events: told },
    );
  }
}

function drawWatched(random: RandomStream, keys: number): Watched {
  const start = `k${random.integer(keys)}`;
  const end = random.pick([`${start}\0`, `k${random.integer(keys)}~`, null, null]);
  return {
    start: end === null && random.chance(0.5) ? '\0' : start,
    end: end !== null && end <= start ? null : end,
    wantsPrevious: random.chance(0.5),
    without: random.pick([null, null, 'put', 'delete']),
  };
}
