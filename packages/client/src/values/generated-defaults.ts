import { isDeepStrictEqual } from 'node:util';
import {
  agreeAt,
  defineAt,
  differences,
  fieldAt,
  isRecord,
  type Path,
  type Run,
  type Trial,
  withFields,
} from './json-trees.ts';

/** An input with defaults, the paths of those, and what the schema makes of it. */
type Completed = { readonly input: unknown; readonly paths: readonly Path[]; readonly value: unknown };

/** What to store instead of the given input, or the field whose default cannot be stored. Null if the given input will do. */
type Completion = Completed | { readonly unstorable: Path } | null;

/** One write: the given JSON, the schema's first run on it, and the means to run it again. */
type Write = { readonly given: unknown; readonly first: Run; readonly trial: Trial };

/** A random choice between two values looks constant in this many runs once in a million times. */
const runsMax = 20;
const constantsMax = 256;
/** Bounds the wait for the next millisecond, because a test may have stopped the clock. */
const clockReadsMax = 200_000;
/** No schema of an id or a time accepts this. */
const misfit = [{}];

/** The constant defaults that each schema cannot store. It takes many runs to show that one is constant, so that is done once. */
const constantsOf = new WeakMap<object, Set<string>>();

/**
 * Adds every default to an input that reads back as itself, because any of them may be generated, such as an id or a time.
 * A default that does not read back stays out if it is constant. Otherwise the caller refuses the write.
 */
export async function completeDefaults(schema: object, write: Write): Promise<Completion> {
  const { given, first } = write;
  const constants = constantsOf.get(schema) ?? new Set<string>();
  const filled = differences(given, first.output).filter(
    (path) =>
      path.length > 0 &&
      (fieldAt(given, path) ?? null) === null &&
      fieldAt(first.output, path) !== undefined &&
      !constants.has(labelOf(first.output, path)),
  );
  if (filled.length === 0) return null;
  const named = await askedByName(write, filled);
  const defaults = [...named];
  for (const group of byName(filled.filter((path) => !named.has(path))))
    if (!(await isComputed(write, group))) for (const path of group) defaults.push(path);
  if (defaults.length === 0) return null;
  const all = await readBack(write, defaults, 'exactly');
  if (all !== null) return all;

  let kept: Completed | null = null;
  for (const group of byName(defaults)) {
    const before: readonly Path[] = kept?.paths ?? [];
    let more = await readBack(write, [...before, ...group], 'exactly');
    if (more === null && (group.some((path) => named.has(path)) || !(await isUnknown(write, group)))) {
      const generated = await varying(write, group);
      if (generated.length > 0) {
        more = await readBack(write, [...before, ...generated], 'as JSON');
        if (more === null && !(await isOverwritten(write, generated)))
          return { unstorable: generated[0] as Path };
      }
      if (constants.size >= constantsMax) constants.clear();
      for (const path of group.slice(0, constantsMax))
        if (!generated.includes(path)) constants.add(labelOf(first.output, path));
      constantsOf.set(schema, constants);
    }
    kept = more ?? kept;
  }
  return kept;
}

function completed({ given, first }: Write, paths: readonly Path[]): unknown {
  return withFields(given, paths, (path) => fieldAt(first.output, path));
}

/** Groups fields by their name, so that the number of runs does not grow with the length of an array. */
function byName(paths: readonly Path[]): Path[][] {
  const groups = new Map<string, Path[]>();
  for (const path of paths) {
    const name = (path.at(-1) as string).replace(/^\d+$/, '');
    if (groups.get(name)?.push(path) === undefined) groups.set(name, [path]);
  }
  return [...groups.values()];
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
  return (await varying({ ...write, given, first }, paths)).length > 0;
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
  return (await varying(write, suspects)).length === suspects.length ? { input, paths, value } : null;
}

/** The depth, name and value of a field, which are the same in any item of an array or a record. */
function labelOf(tree: unknown, path: Path): string {
  return JSON.stringify([path.length, path.at(-1), fieldAt(tree, path)]);
}

/** The fields that are seen to differ from the first run, when the schema runs on the same input again and later. */
async function varying({ given, first, trial }: Write, paths: readonly Path[]): Promise<Path[]> {
  const found = new Set<Path>();
  // A schema's defaults read this clock, and not the client's.
  const startedAtMs = paths.length === 0 ? 0 : Date.now();
  for (let run = 1; run <= runsMax && found.size < paths.length; run += 1) {
    if (run === runsMax) for (let read = 0; read < clockReadsMax && Date.now() === startedAtMs; ) read += 1;
    const { output } = await trial(given);
    if (output === undefined) break;
    for (const path of paths) if (!agreeAt(first.output, output, path)) found.add(path);
  }
  return [...found];
}
