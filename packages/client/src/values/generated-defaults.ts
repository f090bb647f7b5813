import {
  agreeAt,
  differences,
  fieldAt,
  isBranch,
  isRecord,
  type Path,
  type Trial,
  withFields,
} from './json-trees.ts';

/** The input to store instead of the given one, or the field whose default cannot be stored. Null if the given input will do. */
type Completion = { readonly input: unknown } | { readonly unstorable: Path } | null;

const dayMs = 24 * 60 * 60 * 1000;
/** No schema of an id or a time accepts this. */
const misfit = [{}];

/**
 * Adds the defaults to an input that each read would generate anew, such as an id or the time of creation. Constant defaults stay
 * out, so that a later schema can change them. So do fields that the schema computes whatever the input has in their place.
 *
 * `output` is the JSON of what the schema has made of `given`.
 */
export async function completeDefaults(given: unknown, output: unknown, trial: Trial): Promise<Completion> {
  const filled = differences(given, output).filter(
    (path) =>
      path.length > 0 &&
      isRecord(fieldAt(given, path.slice(0, -1))) &&
      (fieldAt(given, path) ?? null) === null &&
      fieldAt(output, path) !== undefined,
  );
  if (filled.length === 0) return null;
  // A schema's defaults read this clock, and not the client's.
  const startedAtMs = Date.now();
  const { output: second } = await trial(given);
  if (second === undefined) return null;
  // Two runs often see the same time, so a default from the clock is recognized by its value: from today's date to an expiry.
  const isTime = (path: Path): boolean =>
    hasTime(fieldAt(output, path), startedAtMs - 2 * dayMs, startedAtMs + 400 * dayMs);
  const generated = filled.filter((path) => isTime(path) || !agreeAt(output, second, path));
  if (generated.length === 0) return null;

  const complete = (paths: readonly Path[]): unknown =>
    withFields(given, paths, (path) => fieldAt(output, path));
  const isChecked = among((await trial(withFields(given, generated, () => misfit))).refused);
  const withAll = await trial(complete(generated));
  const holds = (path: Path): boolean => agreeAt(output, withAll.output, path);
  const defaults = generated.filter((path) => isChecked(path) || (!isTime(path) && holds(path)));
  if (defaults.length === 0) return null;

  const input = complete(defaults);
  const completed = defaults.length === generated.length ? withAll : await trial(input);
  const changed = differences(output, completed.output);
  if (changed.length === 0) return { input };
  const lost = defaults.filter((path) => !agreeAt(output, completed.output, path));
  const { output: last } = await trial(given);
  // A field that is computed from the time differs with any input.
  const isHarmless = completed.output !== undefined && changed.every((path) => !agreeAt(output, last, path));
  if (isHarmless && lost.every(isTime)) return { input };
  // Any time but the present may be a constant, which is no reason to refuse a write.
  const isRefused = among(completed.refused);
  const unstorable =
    lost.find((path) => isRefused(path) && hasTime(fieldAt(second, path), startedAtMs, Date.now())) ??
    lost.find((path) => !isTime(path));
  return unstorable === undefined ? null : { unstorable };
}

/** Tests whether one of `paths` leads to a field or into it. */
function among(paths: readonly Path[]): (path: Path) => boolean {
  const texts = new Set(
    paths.flatMap((path) => path.map((_, index) => JSON.stringify(path.slice(0, index + 1)))),
  );
  return (path) => texts.has(JSON.stringify(path));
}

/** Whether a tree has a time in this span: as ISO 8601, or in seconds or milliseconds since 1970. */
function hasTime(tree: unknown, fromMs: number, toMs: number): boolean {
  if (isBranch(tree)) return Object.values(tree).some((child) => hasTime(child, fromMs, toMs));
  const isWithin = (timeMs: number): boolean => timeMs >= fromMs && timeMs <= toMs;
  if (typeof tree === 'number') return isWithin(tree) || isWithin(tree * 1000);
  return typeof tree === 'string' && /^\d{4}-\d\d-\d\d/.test(tree) && isWithin(Date.parse(tree));
}
