import { isDeepStrictEqual } from 'node:util';
import { agreeAt, childOf, differences, fieldAt, isRecord, type Path, type Trial } from './json-trees.ts';

/** A value, or one of its fields, at each stage of a read and the write that follows it. All are JSON. */
type Stages = {
  readonly stored: unknown;
  /** The schema's output for `stored`, which the program got. */
  readonly read: unknown;
  /** The schema's output for `read`, if it is known. */
  readonly reread?: unknown;
  /** What the program writes. */
  readonly given: unknown;
  /** The schema's output for `given`. */
  readonly next: unknown;
};

/** The very objects that the program writes, and that it got from the read. */
type Objects = { readonly input: unknown; readonly output: unknown };

/** A field that the schema would transform again. `isNewInput` if the program probably means it as input, so that the write goes on. */
type RepeatedTransform = { readonly path: Path; readonly isNewInput: boolean };

/** The names of the fields that this process has warned of. */
const warnedNames = new Set<string>();
const warnedNamesMax = 16;

/**
 * Finds a field that the program writes back as it was read, and that changes because the schema transforms it again.
 *
 * Such a field may also change because the schema computes it from other fields or from the time. So it counts only if its stored
 * form gives another result, and if the result is repeatable.
 *
 * The caller refuses the write. To store the old form instead would silently lose a new input that happens to equal the old output.
 */
export async function findRepeatedTransform(
  stages: Stages,
  objects: Objects,
  trial: Trial,
): Promise<RepeatedTransform | undefined> {
  const changed: Path[] = [];
  restore(stages, [], changed);
  if (changed.length === 0) return undefined;
  const suspects: Path[] = [];
  const restored = restore({ ...stages, reread: (await trial(stages.read)).output }, [], suspects);
  if (suspects.length === 0) return undefined;
  const { output: intended } = await trial(restored);
  const { output: again } = await trial(stages.given);
  const repeated = suspects.filter(
    (path) => !agreeAt(intended, stages.next, path) && agreeAt(again, stages.next, path),
  );
  if (repeated[0] === undefined) return undefined;
  const field = newInputAmong(stages, objects, repeated);
  return { path: field ?? repeated[0], isNewInput: field !== undefined };
}

/** Warns that a field counts as new input, once for each name of a field. An unchanged copy of the output looks the same. */
export function warnOfNewInput(key: string, path: Path): void {
  const name = path.findLast((step) => !/^\d+$/.test(step)) ?? '';
  if (warnedNames.has(name) || warnedNames.size >= warnedNamesMax) return;
  warnedNames.add(name);
  process.emitWarning(
    `the new value of ${JSON.stringify(key)} has ${JSON.stringify(path.join('.'))} as it was read. It is stored as new input, so the schema transforms it a second time. ` +
      "If you mean that, give the option { asInput: true }. Otherwise convert the field back, or use a view with { store: 'output' }, which transforms nothing twice.",
    { type: 'QuorateWarning', code: 'QUORATE_AMBIGUOUS_FIELD' },
  );
}

/**
 * The field that must be new input, or the write would be pointless: it is the only such field, every other one is as it was
 * read or stored, and the program has built the objects around it. Of two such fields, one may well be untouched.
 */
function newInputAmong(
  { stored, read, given, next }: Stages,
  objects: Objects,
  paths: readonly Path[],
): Path | undefined {
  const [field, second] = paths.flatMap((path) =>
    differences(fieldAt(given, path), fieldAt(next, path), path),
  );
  if (field === undefined || second !== undefined) return undefined;
  const parents = [[], ...field.slice(0, -1).map((_, index) => field.slice(0, index + 1))];
  const isHandedBack = (path: Path): boolean =>
    fieldAt(objects.input, path) === fieldAt(objects.output, path);
  const isOnlyChange = differences(given, read).every((path) => agreeAt(given, stored, path));
  return isOnlyChange && !parents.some(isHandedBack) ? field : undefined;
}

/** Returns `given` with the stored form of each field that is untouched but would change. Adds their paths to `found`. */
function restore(stages: Stages, path: Path, found: Path[]): unknown {
  const { stored, read, reread, given, next } = stages;
  if (read === undefined || [stored, reread, next].some((other) => isDeepStrictEqual(read, other)))
    return given;
  const restoreChild = (oldName: string, name: string): unknown => {
    const old = {
      stored: childOf(stored, oldName),
      read: childOf(read, oldName),
      reread: childOf(reread, oldName),
    };
    return restore(
      { ...old, given: childOf(given, name), next: childOf(next, name) },
      [...path, name],
      found,
    );
  };
  if (isRecord(read) && isRecord(given)) {
    // The program has not seen the stored name of a field that the schema renames.
    const unseen = Object.entries(isRecord(stored) ? stored : {}).filter(
      ([name]) => !Object.hasOwn(read, name),
    );
    return Object.fromEntries([
      ...unseen,
      ...Object.keys(given).map((name) => [name, restoreChild(name, name)]),
    ]);
  }
  if (isDeepStrictEqual(read, given)) {
    found.push(path);
    return stored;
  }
  if (!Array.isArray(stored) || !Array.isArray(read) || !Array.isArray(given)) return given;
  return originsOf(textsOf(stored), textsOf(read), textsOf(given)).map((origin, index): unknown =>
    origin === null ? given[index] : restoreChild(String(origin), String(index)),
  );
}

function textsOf(items: readonly unknown[]): string[] {
  return items.map((item) => JSON.stringify(item));
}

/**
 * The index at which each given item was read, because it may have moved. An item that was not read keeps its own index. Null if
 * the item has its stored form already. Also null if the program gives the stored form of the origin too, so that this item is new.
 */
function originsOf(
  stored: readonly string[],
  read: readonly string[],
  given: readonly string[],
): (number | null)[] {
  const [storedTexts, givenTexts] = [new Set(stored), new Set(given)];
  if (given.every((text) => storedTexts.has(text))) return given.map(() => null);
  const readAt = new Map(read.map((text, index) => [text, index]));
  return given.map((text, index) => {
    const origin = readAt.get(text) ?? index;
    return storedTexts.has(text) ||
      (givenTexts.has(stored[origin] ?? '') && !readAt.has(stored[origin] ?? ''))
      ? null
      : origin;
  });
}
