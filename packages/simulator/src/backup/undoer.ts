import { BackupError, BucketError, type Span } from '@quorate/backup';
import { BackupReader } from '@quorate/backup/reader';
import { compare, operation, QuorateError } from '@quorate/client';
import { type TargetState, pastInHistory, targetStateInStore, Undo, UndoJournal } from '@quorate/client/undo';
import { thisMember } from '@quorate/kv';
import { kvService } from '@quorate/protocol';
import { openMemoryReader } from '@quorate/replica/testing/plain-backup';
import { type MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { ClientProcess, type Interceptor } from '../clients/client-process.ts';
import { localFailure } from '../clients/simulated-call.ts';
import { outcomeOf, type Program } from '../workload/programs.ts';
import { toBytes } from '../workload/requests.ts';
import { strictObserver } from './drill.ts';
import { operatorHost, type SimulatedBucket } from './simulated-bucket.ts';
import type { TrueTimes } from './true-times.ts';

/** Keys that were written, spoiled, and then put back by as many runs of an undo as it took. */
export type Mistake = {
  readonly prefix: string;
  /** The revisions of the right keys, and of the mistake. */
  readonly good: number;
  readonly bad: number;
  /** The cluster's revision each time that a run needed the target state. */
  readonly plannedAt: number[];
  /** A key that someone else has written since the last plan was made. */
  foreignKey: string | null;
  /** `lost`: neither the cluster nor the backup had the target state. */
  end: { readonly revision: number; readonly isResumed: boolean; readonly source: string } | 'lost' | null;
};

export const foreignValue = 'foreign';
/** Below that of the counters, whose writes the history takes from the log. */
const root = 'counters/undo/';
const stepKey = 'counters/undo-step';
const mistakesMax = 3;
const retryMs = 200;
/** The operator ends a run that hangs with the bucket. */
const patienceMs = 4000;
const { txn } = kvService.methods;

/** Answers as a cluster with a low `--max-txn-ops` does, so that a few keys take several transactions. */
export const lowTransactionLimit: Interceptor = {
  unary({ path, body }) {
    if (path !== txn.path || txn.request.decode(body).compare.length <= 2) return null;
    const failure = localFailure('invalid-argument', 'etcdserver: too many operations in txn request');
    return { ok: false, failure: { ...failure, isStated: true } };
  },
};

/** An operator who makes mistakes and undoes them, on a host that kills the command and loses power. */
export class Undoer {
  readonly mistakes: Mistake[] = [];
  /** Once it is set, only the undo that is under way is completed. */
  isStopped = false;
  readonly #disk: MemoryDisk;
  readonly #bucket: SimulatedBucket;
  readonly #trueTimes: TrueTimes;
  #steps = 0;

  constructor(disk: MemoryDisk, bucket: SimulatedBucket, trueTimes: TrueTimes) {
    this.#disk = disk;
    this.#bucket = bucket;
    this.#trueTimes = trueTimes;
  }

  get unfinished(): Mistake | undefined {
    return this.mistakes.find(({ end }) => end === null);
  }

  /** Makes a mistake if none is pending, and runs the undo command once. Returning makes the simulator kill this process. */
  async run(program: Program): Promise<void> {
    const { process, random } = program;
    await process.sleep(retryMs);
    const mistake = this.unfinished ?? (await this.#makeMistake(program));
    if (
      mistake.plannedAt.length > 0 &&
      mistake.foreignKey === null &&
      !this.isStopped &&
      random.chance(0.3)
    ) {
      const key = `${mistake.prefix}${random.pick([0, 5])}`;
      await this.#writeOnce(program, [operation.put(key, foreignValue)]);
      mistake.foreignKey = key;
    }
    const killed = Promise.withResolvers<void>();
    let operationsLeft = this.isStopped ? Infinity : random.between(1, 35);
    const fileSystem = new MemoryFileSystem(this.#disk, async () => {
      operationsLeft -= 1;
      if (operationsLeft === 0) process.clock.setTimer(random.exponential(2), killed.resolve);
      await process.sleep(1);
    });
    if (!this.isStopped) process.clock.setTimer(patienceMs, killed.resolve);
    await Promise.race([
      killed.promise,
      this.#undo(program, mistake, new UndoJournal(fileSystem, '/undo', 1n)),
    ]);
    if (random.chance(0.5)) this.#disk.losePower();
    else this.#disk.killProcesses();
  }

  async #makeMistake(program: Program): Promise<Mistake> {
    const { process, random } = program;
    do await process.sleep(random.exponential(1000));
    while (this.isStopped || this.mistakes.length === mistakesMax);
    const prefix = `${root}${this.mistakes.length}/`;
    const numbers = random.chance(0.25) ? [5] : [1, 2, 3, 4, 5];
    const good = await this.#writeOnce(program, [
      operation.deleteRange({ prefix: `${root}${this.mistakes.length - 1}/` }),
      ...numbers.map((number) => operation.put(`${prefix}${number}`, `good${number}`)),
    ]);
    const spoil = (key: string) => (random.chance(0.5) ? operation.delete(key) : operation.put(key, 'bad'));
    const bad = await this.#writeOnce(program, [
      operation.put(`${prefix}0`, 'bad'),
      ...numbers.map((number) => spoil(`${prefix}${number}`)),
    ]);
    await process.sleep(random.exponential(500));
    const mistake: Mistake = { prefix, good, bad, plannedAt: [], foreignKey: null, end: null };
    this.mistakes.push(mistake);
    return mistake;
  }

  /** Resolves to the revision. The condition keeps an attempt that has failed from taking effect later. */
  async #writeOnce(program: Program, writes: readonly ReturnType<typeof operation.put>[]): Promise<number> {
    const { name, client, process, trace, cluster } = program;
    const isNext = compare(stepKey, 'version', '=', this.#steps++);
    for (;;) {
      // All voters that this process knows may have been replaced.
      const isStale = cluster.meantToVote.every(({ identity }) => identity.host >= client.endpoints.length);
      const fresh = isStale
        ? new ClientProcess(program, { hasOwnHost: true, client: { timeoutMs: 1500 } })
        : null;
      const transaction = (fresh?.client ?? client)
        .transaction()
        .if(isNext)
        .then(operation.put(stepKey, ''), ...writes)
        .else(operation.range({ key: stepKey }));
      const answer = await outcomeOf(transaction.commit());
      fresh?.kill();
      if (!(answer instanceof QuorateError)) {
        const [read] = answer.results;
        return read?.kind === 'range' ? (read.items[0]?.modRevision ?? 0) : answer.revision;
      }
      trace.story(name, `cannot write: ${answer.message}`);
      await process.sleep(retryMs);
    }
  }

  async #undo(program: Program, mistake: Mistake, journal: UndoJournal): Promise<void> {
    const { name, client, trace } = program;
    const rules = { origin: '', limit: 0, makePermanent: false, newTtlSeconds: 0, includesJobs: false };
    const request = { prefix: toBytes(mistake.prefix), to: { revision: mistake.good }, ...rules };
    const source = { open: () => this.#openTargetState(program, mistake) };
    trace.story(name, `undoes ${mistake.prefix} to revision ${mistake.good}`);
    try {
      await using undo = await Undo.prepare({ client, call: {} }, journal, request, source);
      if (!(await undo.write(false))) return;
      const { isResumed, preview } = undo;
      mistake.end = { revision: this.#trueTimes.revision, isResumed, source: preview.past.source };
      trace.story(name, `has undone ${mistake.prefix}: ${JSON.stringify(mistake.end)}`);
    } catch (error) {
      if (error instanceof BackupError && ['moment', 'missing'].includes(error.code)) mistake.end = 'lost';
      else if (!(error instanceof QuorateError || error instanceof BucketError)) throw error;
      trace.story(name, `cannot undo ${mistake.prefix}: ${error.message}`);
    }
  }

  /** Sometimes it asks the backup at once, because many runs compact nothing. */
  async #openTargetState({ client, process, random }: Program, mistake: Mistake): Promise<TargetState> {
    mistake.plannedAt.push(this.#trueTimes.revision);
    mistake.foreignKey = null;
    const prefix = toBytes(mistake.prefix);
    const moment = { revision: mistake.good, atMs: null, askedMs: null };
    const past = random.chance(0.3) ? null : await pastInHistory({ client, call: {} }, prefix, moment);
    if (past !== null) return past;
    const reader = await openMemoryReader(this.#bucket.connect(operatorHost, process.life), {
      nowMs: this.#trueTimes.nowMs,
    });
    const target = { kind: 'revision', revision: mistake.good } as const;
    const located = await reader.locate(target).catch((error: unknown) => {
      if (!(error instanceof BackupError) || error.code !== 'ambiguous') throw error;
      // The operator chooses a chain, as the refusal asks. The drills judge whether such refusals are justified.
      const hasTarget = ({ start, end }: Span): boolean =>
        start.revision <= mistake.good && mistake.good <= end.revision;
      const chain = reader.chains().find(({ spans }) => spans.some(hasTarget))?.chain;
      return new BackupReader(reader.source, reader.catalog, { chain }).locate(target);
    });
    const { store } = await reader.openStore(located, strictObserver);
    return targetStateInStore(prefix, moment, async (request) => store.range(request, thisMember));
  }
}
