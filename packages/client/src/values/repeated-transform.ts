import { isDeepStrictEqual } from 'node:util';
import { agreeAt, childOf, differences, fieldAt, isRecord, type Path, type Trial } from './json-trees.ts';

/** A value, or one of its fields, at each stage of a read and the write that follows it. Each stage is parsed JSON. */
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

/**
 * The original objects, for comparisons by identity: `input` is what the program writes, and `output` is what it read.
 */
type Objects = { readonly input: unknown; readonly output: unknown };

/**
 * A field that the schema would transform a second time. `isNewInput` is true if the program probably means the field
 * as new input. The write then proceeds.
 */
type RepeatedTransform = { readonly path: Path; readonly isNewInput: boolean };

/** The names of the fields that this process has warned of. */
const warnedNames = new Set<string>();
const warnedNamesMax = 16;

/**
 * Finds a field that the program writes back as it was read, and that changes because the schema transforms it again.
 *
 * Such a field may also change because the schema computes it from other fields or from the time. So a field is
 * reported only if writing its stored form would give a different result, and if the change is repeatable.
 *
 * The caller refuses the write. Storing the field's old form instead would silently lose a new input that happens to
 * equal the old output.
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

/**
 * Warns, once per field name, that a field is treated as new input. The program may instead have copied the field from
 * the output by mistake: the two cases look the same.
 */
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
 * Returns the field that must be new input, because the write would otherwise be pointless. There are three conditions:
 * - It is the only field that would be transformed again. If there are two, one of them may be untouched.
 * - Every other field is as it was read or stored.
 * - The objects that contain the field are new, and not the ones that the read returned.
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

/**
 * Returns a copy of `given` in which each untouched field that the schema would change has its stored form. Adds the
 * paths of those fields to `found`.
 */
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
    // If the schema renames a field, the program never saw the stored name, so restore that field too.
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
 * For each given item, returns the index at which it was read, because the program may have moved it. An item that was
 * not read keeps its own index. The index is null if the item is already in its stored form. It is also null if the
 * program gives the stored form of the item's origin too, because the item is then new.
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
