import { clearTimeout, setTimeout } from 'node:timers';
import type { Path } from './json-trees.ts';

/**
 * The defaults that were found to be generated. `isConclusive` is false if a trial run failed: the remaining defaults
 * are then not known to be constant.
 */
export type Classification = { readonly generated: readonly Path[]; readonly isConclusive: boolean };

/** The defaults that one write needs to have classified. */
export type ClassificationRequest = {
  readonly paths: readonly Path[];
  /** Defaults with the same key share one result. */
  keyOf(path: Path): string;
  /**
   * The defaults of a group have different keys, but the group's first results may make trial runs needless for the
   * rest.
   */
  groupOf?(path: Path): string | undefined;
  /** Runs the schema on this write's input. */
  classify(paths: readonly Path[]): Promise<Classification>;
  /** How long one run of the schema has taken for this write. */
  readonly runMs: number;
};

/** Whether a default is generated. Undefined if its classification has failed. */
type Result = Promise<boolean | undefined>;

const resultsMax = 256;
/** After this many waits, a write classifies its defaults itself. */
const waitsMax = 2;
/** The longest wait is this base plus the duration of `waitRunsMax` runs of the schema. */
const waitBaseMs = 1000;
const waitRunsMax = 4;

/**
 * Lets the concurrent writes of one schema share the trial runs that tell a generated default from a constant one.
 *
 * Those runs use one write's input, for which a lookup may fail or hang. So a write accepts only conclusive results
 * from another write, and waits with a timeout. The first write that times out runs the trials itself, and the other
 * waiting writes share its results.
 */
export class SharedClassifications {
  readonly #results = new Map<string, Result>();
  readonly #running = new Set<{ readonly groups: ReadonlySet<unknown>; readonly ended: Promise<unknown> }>();
  readonly #groupMax: number;
  #waitingWrites = 0;

  /** `groupMax` is the number of classifications in one group that run at once before further ones wait. */
  constructor(groupMax: number) {
    this.#groupMax = groupMax;
  }

  /** Whether a write is waiting for the trial runs of another one. */
  get isAwaited(): boolean {
    return this.#waitingWrites > 0;
  }

  /** Resolves to the paths of the request whose defaults are generated. */
  async generatedAmong(request: ClassificationRequest): Promise<Path[]> {
    const open = new Map(request.paths.map((path) => [path, request.keyOf(path)]));
    const generated = new Set<Path>();
    for (let waits = 0; waits < waitsMax; waits += 1) {
      const shared = [...open].flatMap(([path, key]) => {
        const result = this.#results.get(key);
        return result === undefined ? [] : [{ path, key, result }];
      });
      const ahead = this.#aheadOf(
        [...open].flatMap(([path, key]) => (this.#results.has(key) ? [] : [path])),
        request,
      );
      if (shared.length === 0 && ahead.length === 0) break;
      const timeoutMs = waitBaseMs + waitRunsMax * request.runMs;
      this.#waitingWrites += 1;
      // None of these promises can reject.
      await waitAtMost(timeoutMs, Promise.all([...shared.map(({ result }) => result), ...ahead]));
      this.#waitingWrites -= 1;
      for (const { path, key, result } of shared) {
        // Poll the result without waiting: if it has settled, it wins the race.
        const isGenerated = await Promise.race([result, Promise.resolve(undefined)]);
        if (isGenerated !== undefined) open.delete(path);
        else if (this.#results.get(key) === result) this.#results.delete(key);
        if (isGenerated === true) generated.add(path);
      }
    }
    if (open.size > 0) for (const path of await this.#classify(open, request)) generated.add(path);
    return request.paths.filter((path) => generated.has(path));
  }

  /** The running classifications to wait for: those of each group of `paths` that has reached `groupMax`. */
  #aheadOf(paths: readonly Path[], request: ClassificationRequest): Promise<unknown>[] {
    return [...new Set(paths.map((path) => request.groupOf?.(path)))].flatMap((group) => {
      const members = group === undefined ? [] : [...this.#running].filter(({ groups }) => groups.has(group));
      return members.length < this.#groupMax ? [] : members.map(({ ended }) => ended);
    });
  }

  async #classify(keys: ReadonlyMap<Path, string>, request: ClassificationRequest): Promise<readonly Path[]> {
    const paths = [...keys.keys()];
    const groups = new Set(paths.map((path) => request.groupOf?.(path)));
    const classifying = request.classify(paths);
    // Only the write that runs the trials rejects with their error.
    const ended = classifying.then(
      ({ generated, isConclusive }) => ({ generated: new Set(generated), isConclusive }),
      () => ({ generated: new Set<Path>(), isConclusive: false }),
    );
    if (this.#results.size >= resultsMax) this.#results.clear();
    for (const [path, key] of keys) {
      const result = ended.then(
        ({ generated, isConclusive }) => generated.has(path) || (isConclusive ? false : undefined),
      );
      this.#results.set(key, result);
    }
    const running = { groups, ended };
    if (this.#running.size >= resultsMax) this.#running.clear();
    this.#running.add(running);
    await ended;
    this.#running.delete(running);
    return (await classifying).generated;
  }
}

/** Uses real time and not the client's clock, because a schema's lookups take real time also in a test cluster. */
async function waitAtMost(timeoutMs: number, awaited: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await new Promise((resolve, reject) => {
    timer = setTimeout(resolve, timeoutMs);
    awaited.then(resolve, reject);
  });
  clearTimeout(timer);
}
