import { isDeepStrictEqual } from 'node:util';
import { countChangingReads } from './changing-sources.ts';
import {
  agreeAt,
  defineAt,
  differences,
  fieldAt,
  isBranch,
  isRecord,
  type Path,
  type Run,
  type Trial,
  withFields,
} from './json-trees.ts';
import { type Classification, SharedClassifications } from './shared-classifications.ts';

/** An input with defaults filled in, the paths of those defaults, and the schema's output for that input. */
type Completed = { readonly input: unknown; readonly paths: readonly Path[]; readonly value: unknown };

/**
 * What to store instead of the given input, or the field whose default cannot be stored. Null if the given input can be
 * stored unchanged.
 */
type Completion = Completed | { readonly unstorable: Path } | null;

/**
 * One write: its input as JSON, the result of the schema's first run on that input, a function that runs the schema
 * again, and whether the schema is asynchronous.
 */
type Write = {
  readonly given: unknown;
  readonly first: Run;
  readonly trial: Trial;
  readonly isAsync: boolean;
  /** Whether another write is waiting for this one. */
  readonly isAwaited: () => boolean;
};

/**
 * The most trial runs. A random choice between two values looks constant over this many runs once in a million times.
 */
const runsMax = 20;
/**
 * Trial runs are sequential, because each repeats the schema's lookups, whose backend may refuse many concurrent
 * requests. If the runs have taken this long and another write is waiting, that write could time out. From then on,
 * `concurrentMax` runs start together.
 */
const serialMaxMs = 1000;
const concurrentMax = 4;
/**
 * A field that had a new, constant default in this many writes counts as derived from other fields. It gets no more
 * repeated trial runs.
 */
const derivedMin = 8;
const knownMax = 256;
const dayMs = 24 * 60 * 60 * 1000;
/** A value that no schema for an id or a time accepts. */
const misfit = [{}];

/**
 * The labels (see `labelOf`) of a schema's constant and generated defaults. They are cached, because classifying a
 * default takes many runs.
 */
type Known = {
  readonly constant: Set<string>;
  readonly generated: Set<string>;
  /**
   * For each field, by depth and name: the number of writes in which its default was a new value that proved constant.
   */
  readonly derived: Map<string, number>;
  readonly shared: SharedClassifications;
};
const knownOf = new WeakMap<object, Known>();

/**
 * Adds to an input the defaults that each read would otherwise generate anew, such as an id or a time. If such a
 * default does not read back unchanged, the caller refuses the write. Constant defaults are not stored, because
 * programs rely on being able to change them in a later schema.
 */
export async function completeDefaults(schema: object, own: Write): Promise<Completion> {
  const { given, first } = own;
  const known = knownOf.get(schema) ?? {
    constant: new Set(),
    generated: new Set(),
    derived: new Map(),
    shared: new SharedClassifications(derivedMin),
  };
  knownOf.set(schema, known);
  const write = { ...own, isAwaited: () => own.isAwaited() || known.shared.isAwaited };
  const filled = differences(given, first.output).filter(
    (path) =>
      path.length > 0 &&
      (fieldAt(given, path) ?? null) === null &&
      fieldAt(first.output, path) !== undefined &&
      !known.constant.has(labelOf(first.output, path)),
  );
  if (filled.length === 0) return null;
  const startedAtMs = performance.now();
  const named = await askedByName(write, filled);
  const runMs = performance.now() - startedAtMs;
  const isUnnamed = (path: Path): boolean => !named.has(path);
  const areComputed = filled.some(isUnnamed) && (await isComputed(write, filled.filter(isUnnamed)));
  const found = await generatedAmong(write, areComputed ? [...named] : filled, known, runMs);
  const defaults = found.filter((path) => named.has(path));
  for (const group of byName(found.filter(isUnnamed)))
    if (!(await isComputed(write, group))) for (const path of group) defaults.push(path);
  if (defaults.length === 0) return null;
  const all = await readBack(write, defaults, 'exactly');
  if (all !== null) return all;

  let kept: Completed | null = null;
  for (const group of byName(defaults)) {
    const before: readonly Path[] = kept?.paths ?? [];
    let more = await readBack(write, [...before, ...group], 'exactly');
    if (more === null && (group.some((path) => named.has(path)) || !(await isUnknown(write, group)))) {
      // Refuse a write only for a default that was observed to change.
      const generated = await changingAmong(write, group, known, runMs);
      if (generated.length > 0) {
        more = await readBack(write, [...before, ...generated], 'as JSON');
        if (more === null && !(await isOverwritten(write, generated)))
          return { unstorable: generated[0] as Path };
      }
      const changing = new Set(generated);
      for (const path of group)
        if (!changing.has(path)) remember(known.constant, labelOf(first.output, path));
    }
    kept = more ?? kept;
  }
  return kept;
}

/**
 * Returns the paths whose defaults are generated: the schema reads the time or a random number for them, or they differ
 * between runs.
 */
async function generatedAmong(
  write: Write,
  paths: readonly Path[],
  known: Known,
  runMs: number,
): Promise<readonly Path[]> {
  if (paths.length === 0) return paths;
  const { output } = write.first;
  const { output: second = output } = await write.trial(write.given);
  const steady = paths.filter(
    (path) =>
      agreeAt(output, second, path) &&
      !hasRecentTime(fieldAt(output, path)) &&
      !known.generated.has(labelOf(output, path)),
  );
  if (steady.length === 0) return paths;
  const reads = await countReads(write, write.given);
  const steadyNames = [...new Set(steady.map(nameOf))];
  const generated = new Set(
    await known.shared.generatedAmong({
      paths: steady,
      // Two branches of a union may give a field the same value, although only one of them reads the clock for it.
      keyOf: (path) => JSON.stringify([reads, steadyNames, path, fieldAt(output, path)]),
      groupOf: (path) => (isDerived(known, path) ? undefined : nameOf(path)),
      classify: (open) => classify(write, open, known, reads),
      runMs,
    }),
  );
  for (const path of steady)
    remember(generated.has(path) ? known.generated : known.constant, labelOf(output, path));
  const constant = new Set(steady.filter((path) => !generated.has(path)));
  return paths.filter((path) => !constant.has(path));
}

/**
 * Finds the generated defaults among those that were equal in two runs. `reads` is how often the schema reads the time
 * or a random number for the given input.
 */
async function classify(
  write: Write,
  steady: readonly Path[],
  known: Known,
  reads: number,
): Promise<Classification> {
  const constant = new Set(steady);
  // Test all paths together first. Each key of a record is a separate name, so testing name by name takes many runs.
  if (await readsChangingSource(write, steady, reads)) {
    const groups = steady.length <= runsMax ? steady.map((path) => [path]) : byName(steady);
    for (const group of groups)
      if (await readsChangingSource(write, group, reads)) for (const path of group) constant.delete(path);
  }
  const untried = [...constant].filter((path) => !isDerived(known, path));
  // Only an asynchronous schema can have read the clock without being counted, so only such a schema waits for the
  // clock to advance.
  const { generated, isConclusive } = await varying(write, untried, write.isAsync);
  for (const path of generated) constant.delete(path);
  for (const name of new Set([...constant].map(nameOf))) {
    if (known.derived.size >= knownMax) known.derived.clear();
    known.derived.set(name, (known.derived.get(name) ?? 0) + 1);
  }
  return { generated: steady.filter((path) => !constant.has(path)), isConclusive };
}

function isDerived(known: Known, path: Path): boolean {
  return (known.derived.get(nameOf(path)) ?? 0) >= derivedMin;
}

/**
 * Whether the schema reads the time or a random number less often once these fields are filled in. `reads` is the count
 * while they are missing.
 */
async function readsChangingSource(write: Write, paths: readonly Path[], reads: number): Promise<boolean> {
  return reads > 0 && reads > (await countReads(write, completed(write, paths)));
}

async function countReads({ trial }: Write, input: unknown): Promise<number> {
  return countChangingReads(() => trial(input));
}

/** Returns the paths whose defaults differ between runs, or would differ if a test had not frozen the clock. */
async function changingAmong(
  write: Write,
  group: readonly Path[],
  known: Known,
  runMs: number,
): Promise<readonly Path[]> {
  const varied = await known.shared.generatedAmong({
    paths: group,
    keyOf: (path) => JSON.stringify(['unstorable', path, fieldAt(write.first.output, path)]),
    classify: (open) => varying(write, open),
    runMs,
  });
  if (varied.length > 0) return varied;
  const now = new Date().toJSON();
  const present = group.filter((path) => fieldAt(write.first.output, path) === now);
  if (present.length === 0) return [];
  return (await readsChangingSource(write, present, await countReads(write, write.given))) ? present : [];
}

/**
 * Whether the tree contains a time from two days ago to 400 days ahead, in ISO 8601 or as seconds or milliseconds since
 * 1970. A time that the program computed at startup, as in `default(new Date())`, is the same in every run, but differs
 * in another process.
 */
function hasRecentTime(tree: unknown): boolean {
  if (isBranch(tree)) return Object.values(tree).some(hasRecentTime);
  const isRecent = (timeMs: number): boolean =>
    timeMs >= Date.now() - 2 * dayMs && timeMs <= Date.now() + 400 * dayMs;
  if (typeof tree === 'number') return isRecent(tree) || isRecent(tree * 1000);
  return typeof tree === 'string' && /^\d{4}-\d\d-\d\d/.test(tree) && isRecent(Date.parse(tree));
}

function nameOf(path: Path): string {
  return `${path.length} ${lastName(path)}`;
}

function remember(known: Set<string>, text: string): void {
  if (known.size >= knownMax && !known.has(text)) known.clear();
  known.add(text);
}

function completed({ given, first }: Write, paths: readonly Path[]): unknown {
  return withFields(given, paths, (path) => fieldAt(first.output, path));
}

/** Groups fields by their name, so that the number of runs does not grow with the length of an array. */
function byName(paths: readonly Path[]): Path[][] {
  const groups = new Map<string, Path[]>();
  for (const path of paths) {
    const name = lastName(path);
    if (groups.get(name)?.push(path) === undefined) groups.set(name, [path]);
  }
  return [...groups.values()];
}

/** The last name in a path, or the empty string if the path ends in an array index. */
function lastName(path: Path): string {
  return (path.at(-1) as string).replace(/^\d+$/, '');
}

/**
 * Returns the paths that the schema looks up by name in its input. Each missing field gets a getter that records the
 * access. The getter is not enumerable, so a loop over the keys does not trigger it.
 */
async function askedByName({ given, first, trial }: Write, paths: readonly Path[]): Promise<Set<Path>> {
  const asked = new Set(paths.filter((path) => fieldAt(given, path) === null));
  const missing = paths.filter((path) => !asked.has(path) && isRecord(fieldAt(given, path.slice(0, -1))));
  await trial(given, (copy) => {
    for (const path of missing) {
      const get = (): unknown => {
        asked.add(path);
        return JSON.parse(JSON.stringify(fieldAt(first.output, path)));
      };
      defineAt(copy, path, { get });
    }
  });
  return asked;
}

/** Whether the schema computes these fields: it gives them the same values, whatever the input has for them. */
async function isComputed({ given, first, trial }: Write, paths: readonly Path[]): Promise<boolean> {
  const { output } = await trial(withFields(given, paths, () => misfit));
  return paths.every((path) => agreeAt(first.output, output, path));
}

/**
 * Whether the schema refuses these field names, as a strict object schema refuses the fields that its transform adds.
 */
async function isUnknown({ given, trial }: Write, paths: readonly Path[]): Promise<boolean> {
  const { output } = await trial(given, (copy) => {
    for (const path of paths) defineAt(copy, path, { value: undefined, enumerable: true, writable: true });
  });
  return output === undefined;
}

/** Whether a transform overwrites these fields even if the input has them. Such fields are not defaults. */
async function isOverwritten(write: Write, paths: readonly Path[]): Promise<boolean> {
  const given = completed(write, paths);
  const [first, without] = [await write.trial(given), await write.trial(write.given)];
  if (first.output === undefined) return false;
  if (paths.every((path) => agreeAt(first.output, without.output, path))) return true;
  if (paths.every((path) => hasGrown(write.first.output, first.output, path))) return true;
  return (await varying({ ...write, given, first }, paths)).generated.length > 0;
}

/**
 * Whether the array that holds the item at `path` has grown, because a transform appended an item after the stored one.
 */
function hasGrown(before: unknown, after: unknown, path: Path): boolean {
  const [one, other] = [before, after].map((tree) => fieldAt(tree, path.slice(0, -1)));
  return Array.isArray(one) && Array.isArray(other) && other.length > one.length;
}

/**
 * Fills in the defaults at `paths`, and runs the schema on the result. Returns null if those defaults do not read back
 * unchanged, or if they change another field. `as JSON` allows a `Date` to come back as a string, and defaults to swap
 * positions in an array that the schema sorts.
 */
async function readBack(
  write: Write,
  paths: readonly Path[],
  how: 'exactly' | 'as JSON',
): Promise<Completed | null> {
  const { first, trial } = write;
  const input = completed(write, paths);
  const { output, value } = await trial(input);
  const labelsIn = (tree: unknown): string[] => paths.map((path) => labelOf(tree, path)).sort();
  const isItself =
    how === 'exactly'
      ? paths.every((path) => agreeAt(first.output, output, path) && agreeAt(first.value, value, path))
      : isDeepStrictEqual(labelsIn(first.output), labelsIn(output));
  if (!isItself || paths.some((path) => hasGrown(first.output, output, path))) return null;
  const changed = differences(
    withFields(first.output, paths, (path) => fieldAt(output, path)),
    output,
  );
  if (changed.length === 0) return { input, paths, value };
  // In an array that the schema sorts or filters, a value may have been copied from one item to another.
  const stored = new Set(labelsIn(first.output));
  if (changed.some((path) => stored.has(labelOf(output, path)))) return null;
  // Another field may have changed because it is generated, and not because of the stored defaults.
  const { output: again } = await trial(input);
  const suspects = changed.filter((path) => agreeAt(output, again, path));
  return (await varying(write, suspects)).generated.length === suspects.length
    ? { input, paths, value }
    : null;
}

/**
 * Identifies a field by its depth, name and value, so that equal fields in different items of an array or record share
 * a label.
 */
function labelOf(tree: unknown, path: Path): string {
  return JSON.stringify([path.length, path.at(-1), fieldAt(tree, path)]);
}

/**
 * Runs the schema again on the same input, and returns the fields that differ from the first run. With `later`, the
 * clock must have advanced by a millisecond before the last run. The runs are sequential, unless a slow schema delays
 * another write: see `serialMaxMs`.
 */
async function varying(
  { given, first, trial, isAsync, isAwaited }: Write,
  paths: readonly Path[],
  later = true,
): Promise<Classification> {
  const found = new Set<Path>();
  // Use `Date.now` instead of the client's clock, because a schema's defaults read `Date`.
  const startedAtMs = paths.length === 0 ? 0 : Date.now();
  let [runs, isConclusive] = [0, true];
  const run = async (): Promise<void> => {
    runs += 1;
    // Block instead of setting a timer, because a test may have replaced the timers with fakes.
    if (later && runs === runsMax && Date.now() === startedAtMs)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    const { output } = await trial(given);
    if (output === undefined) isConclusive = false;
    else for (const path of paths) if (!agreeAt(first.output, output, path)) found.add(path);
  };
  const isOpen = (): boolean => isConclusive && runs < runsMax && found.size < paths.length;
  const serialUntilMs = performance.now() + serialMaxMs;
  while (isOpen()) {
    const isUrgent = isAsync && performance.now() > serialUntilMs && isAwaited();
    await Promise.all(Array.from({ length: isUrgent ? Math.min(concurrentMax, runsMax - runs) : 1 }, run));
  }
  return { generated: [...found], isConclusive };
}
