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

/** An input with defaults, the paths of those, and what the schema makes of it. */
type Completed = { readonly input: unknown; readonly paths: readonly Path[]; readonly value: unknown };

/** What to store instead of the given input, or the field whose default cannot be stored. Null if the given input will do. */
type Completion = Completed | { readonly unstorable: Path } | null;

/** One write: the given JSON, the schema's first run on it, the means to run it again, and whether it returns promises. */
type Write = {
  readonly given: unknown;
  readonly first: Run;
  readonly trial: Trial;
  readonly isAsync: boolean;
  /** Whether another write is waiting for this one. */
  readonly isAwaited: () => boolean;
};

/** A random choice between two values looks constant in this many runs once in a million times. */
const runsMax = 20;
/**
 * Each run repeats the schema's lookups, and their backend may refuse many requests at once. So the runs follow each other.
 * Only if they have taken this long while another write is waiting, which could time out, do `concurrentMax` of them start together.
 */
const serialMaxMs = 1000;
const concurrentMax = 4;
/** A default that has been another constant in so many writes is derived from other fields, and is spared those runs. */
const derivedMin = 8;
const knownMax = 256;
const dayMs = 24 * 60 * 60 * 1000;
/** No schema of an id or a time accepts this. */
const misfit = [{}];

/** What is known of a schema's defaults: the labels of constant and of generated ones. Finding that out takes many runs. */
type Known = {
  readonly constant: Set<string>;
  readonly generated: Set<string>;
  /** By depth and name, the writes in which a field has had a new value that was constant. */
  readonly derived: Map<string, number>;
  readonly shared: SharedClassifications;
};
const knownOf = new WeakMap<object, Known>();

/**
 * Adds the defaults to an input that a read would generate anew, such as an id or a time. If one of them does not read back as itself,
 * the caller refuses the write. Constant defaults stay out, because programs rely on a later schema to change them.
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
      // Only a default that is seen to change is a reason to refuse a write.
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

/** Those for which the schema asks for the time or a random number, or which differ between runs. */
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

/** Finds the generated defaults among those that were the same in two runs. `reads` is the count for the given input. */
async function classify(
  write: Write,
  steady: readonly Path[],
  known: Known,
  reads: number,
): Promise<Classification> {
  const constant = new Set(steady);
  // Each key of a record is another name, so they are tried together first.
  if (await readsChangingSource(write, steady, reads)) {
    const groups = steady.length <= runsMax ? steady.map((path) => [path]) : byName(steady);
    for (const group of groups)
      if (await readsChangingSource(write, group, reads)) for (const path of group) constant.delete(path);
  }
  const untried = [...constant].filter((path) => !isDerived(known, path));
  // Only a schema that awaits can have read the clock unseen. The others need not wait for it.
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

/** Whether the schema asks for the time or a random number more often if these fields are missing. `reads` is the count without them. */
async function readsChangingSource(write: Write, paths: readonly Path[], reads: number): Promise<boolean> {
  return reads > 0 && reads > (await countReads(write, completed(write, paths)));
}

async function countReads({ trial }: Write, input: unknown): Promise<number> {
  return countChangingReads(() => trial(input));
}

/** Those that differ between runs, or would if a test had not stopped the clock. */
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
 * A time that a program has computed at its start, as in `default(new Date())`, is the same in every run, but not in another process.
 * Takes ISO 8601, and seconds or milliseconds since 1970, from two days ago to 400 days ahead.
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

/** Empty for an item of an array. */
function lastName(path: Path): string {
  return (path.at(-1) as string).replace(/^\d+$/, '');
}

/** The fields that the schema looks up in its input. Each is offered by a getter that a loop over the keys does not see. */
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

/** Whether the schema gives these fields the same values, whatever the input has in their place. */
async function isComputed({ given, first, trial }: Write, paths: readonly Path[]): Promise<boolean> {
  const { output } = await trial(withFields(given, paths, () => misfit));
  return paths.every((path) => agreeAt(first.output, output, path));
}

/** Whether the schema refuses the very names, as a strict object does with the fields that its transform adds. */
async function isUnknown({ given, trial }: Write, paths: readonly Path[]): Promise<boolean> {
  const { output } = await trial(given, (copy) => {
    for (const path of paths) defineAt(copy, path, { value: undefined, enumerable: true, writable: true });
  });
  return output === undefined;
}

/** Whether a transform sets these fields anew although the input has them. They are no defaults then. */
async function isOverwritten(write: Write, paths: readonly Path[]): Promise<boolean> {
  const given = completed(write, paths);
  const [first, without] = [await write.trial(given), await write.trial(write.given)];
  if (first.output === undefined) return false;
  if (paths.every((path) => agreeAt(first.output, without.output, path))) return true;
  if (paths.every((path) => hasGrown(write.first.output, first.output, path))) return true;
  return (await varying({ ...write, given, first }, paths)).generated.length > 0;
}

/** Whether the array with this item has become longer, because a transform has appended another item behind the stored one. */
function hasGrown(before: unknown, after: unknown, path: Path): boolean {
  const [one, other] = [before, after].map((tree) => fieldAt(tree, path.slice(0, -1)));
  return Array.isArray(one) && Array.isArray(other) && other.length > one.length;
}

/**
 * Tries to store some defaults. Null if they do not read back as themselves, or change another field. `as JSON` allows a `Date` to
 * come back as a string, and defaults to change places in an array that the schema sorts.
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

/** The depth, name and value of a field, which are the same in any item of an array or a record. */
function labelOf(tree: unknown, path: Path): string {
  return JSON.stringify([path.length, path.at(-1), fieldAt(tree, path)]);
}

/**
 * The fields that are seen to differ from the first run, when the schema runs on the same input again. With `later`, the last run is
 * a millisecond later. The runs follow each other, unless a slow schema delays another write: see `serialMaxMs`.
 */
async function varying(
  { given, first, trial, isAsync, isAwaited }: Write,
  paths: readonly Path[],
  later = true,
): Promise<Classification> {
  const found = new Set<Path>();
  // A schema's defaults read this clock, and not the client's.
  const startedAtMs = paths.length === 0 ? 0 : Date.now();
  let [runs, isConclusive] = [0, true];
  const run = async (): Promise<void> => {
    runs += 1;
    // A timer would not do, because a test may have stopped the timers.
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
