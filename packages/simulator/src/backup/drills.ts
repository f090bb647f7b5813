import type { Bucket } from '@quorate/backup';
import type { Target } from '@quorate/backup/reader';
import type { MemoryBucket } from '@quorate/backup/testing/memory-bucket';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { openMemoryReader } from '@quorate/replica/testing/plain-backup';
import { Life } from '../host/life.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { RunParts } from '../workload/programs.ts';
import { Holdings } from './bucket-history.ts';
import { type Drill, perform, type Task } from './drill.ts';
import { operatorHost, type SimulatedBucket } from './simulated-bucket.ts';
import type { TrueTimes } from './true-times.ts';

const drillMeanMs = 1500;
/** After the run, so many wall-clock times are located, evenly spread over it. */
const sweptTimes = 30;

/** An operator who restores and verifies the backup: while the members write to it and prune it, and after the run. */
export class Drills {
  readonly done: Drill[] = [];
  readonly #parts: RunParts;
  readonly #bucket: SimulatedBucket;
  readonly #trueTimes: TrueTimes;
  readonly #random: RandomStream;
  readonly #life: Life;

  constructor(parts: RunParts, bucket: SimulatedBucket, trueTimes: TrueTimes) {
    this.#parts = parts;
    this.#bucket = bucket;
    this.#trueTimes = trueTimes;
    this.#random = seededRandom(parts.cluster.plan.seed, 'drills');
    this.#life = new Life(parts.kernel);
  }

  /** Drills overlap, because one may hang with the bucket. A rejection is left unhandled, which fails the run. */
  start(): void {
    this.#life.after(this.#random.exponential(drillMeanMs * 1000), () => {
      const kind = this.#random.pick(['time', 'time', 'revision', 'newest', 'verify'] as const);
      const task: Task = kind === 'verify' ? { kind } : { kind: 'restore', target: this.#drawTarget(kind) };
      void this.#run(task, this.#bucket.content, this.#bucket.connect(operatorHost, this.#life));
      this.start();
    });
  }

  stop(): void {
    this.#life.kill();
  }

  /** Drills on what is left in the bucket, and on every object that it ever had. */
  async finish(): Promise<void> {
    const { content, ever } = this.#bucket;
    for (const kind of ['newest', 'revision', 'time'] as const) {
      await this.#run({ kind: 'restore', target: this.#drawTarget(kind) }, content);
    }
    // `verify` compares the snapshots of a span with each other, so its end shows that all are true.
    await this.#run({ kind: 'verify' }, ever);
    const all = new Holdings(ever.objects.keys());
    for (const { end } of all.spans) {
      await this.#run({ kind: 'restore', target: { kind: 'index', index: end.index } }, ever);
    }
    const dateMs = this.#trueTimes.nowMs;
    const reader = openMemoryReader(ever, { nowMs: dateMs });
    for (let step = 1; step <= sweptTimes; step += 1) {
      const wallMs = Math.floor(wallOriginMs + ((dateMs - wallOriginMs) * step) / sweptTimes);
      const task = { kind: 'locate', target: { kind: 'time', wallMs } } as const;
      this.done.push({
        task,
        outcome: await perform(task, reader),
        dateMs,
        before: all,
        after: all,
        meanwhile: () => [all],
      });
    }
  }

  /** Mostly of the recent past, which a short retention still keeps. */
  #drawTarget(kind: 'newest' | 'revision' | 'time'): Target {
    const { nowMs, revision } = this.#trueTimes;
    const portion = 1 - this.#random.fraction() ** 2;
    if (kind === 'time') return { kind, wallMs: Math.floor(wallOriginMs + (nowMs - wallOriginMs) * portion) };
    return kind === 'revision' ? { kind, revision: Math.ceil(revision * portion) } : { kind };
  }

  async #run(task: Task, content: MemoryBucket, bucket: Bucket = content): Promise<void> {
    const dateMs = this.#trueTimes.nowMs;
    const names = [...content.objects.keys()];
    const before = new Holdings(names);
    const { length } = this.#bucket.changes;
    const outcome = await perform(task, openMemoryReader(bucket, { nowMs: dateMs }));
    const changes = this.#bucket.changes.slice(length);
    function* meanwhile(): Generator<Holdings> {
      yield before;
      const held = new Set(names);
      for (const { name, bytes } of changes) {
        if (bytes === null) held.delete(name);
        else held.add(name);
        yield new Holdings(held);
      }
    }
    this.done.push({ task, outcome, dateMs, before, after: new Holdings(content.objects.keys()), meanwhile });
    const text = outcome.kind === 'refused' ? outcome.error.message : outcome.kind;
    this.#parts.trace.story('operator', `${JSON.stringify(task)}: ${text}`);
  }
}
