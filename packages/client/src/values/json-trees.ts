/**
 * Compares and edits parsed JSON. A Standard Schema cannot be inspected, so only its inputs and outputs show what it
 * does.
 */
import { isDeepStrictEqual } from 'node:util';
import { tagOf } from '@quorate/protocol/internal/realms';

/** The names and indexes that lead to a field. */
export type Path = readonly string[];

/**
 * The result of running a schema: its `value`, and that value as parsed JSON in `output`. Both are undefined if the
 * input is invalid.
 */
export type Run = { readonly value: unknown; readonly output: unknown };

/** Runs a schema on a copy of the input, which `edit` may change first. */
export type Trial = (input: unknown, edit?: (copy: unknown) => void) => Promise<Run>;

/**
 * A schema's output as JSON text, for comparisons. An output that cannot be serialized, such as a cyclic one, gives
 * `null`.
 */
export function outputText(output: unknown): string {
  try {
    return JSON.stringify(output, comparable) ?? 'null';
  } catch {
    return 'null';
  }
}

function comparable(_name: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  return isBranch(value) && ['Map', 'Set'].includes(tagOf(value)) ? [...(value as Iterable<unknown>)] : value;
}

export function isBranch(tree: unknown): tree is object {
  return typeof tree === 'object' && tree !== null;
}

export function isRecord(tree: unknown): tree is object {
  return isBranch(tree) && !Array.isArray(tree);
}

export function childOf(tree: unknown, name: string): unknown {
  return isBranch(tree) && Object.hasOwn(tree, name) ? Reflect.get(tree, name) : undefined;
}

export function fieldAt(tree: unknown, path: Path): unknown {
  return path.reduce(childOf, tree);
}

export function agreeAt(one: unknown, other: unknown, path: Path): boolean {
  return isDeepStrictEqual(fieldAt(one, path), fieldAt(other, path));
}

/** The deepest paths at which two trees differ. */
export function differences(one: unknown, other: unknown, path: Path = []): Path[] {
  if (!isBranch(one) || !isBranch(other) || Array.isArray(one) !== Array.isArray(other))
    return one === other ? [] : [path];
  const names = new Set([...Object.keys(one), ...Object.keys(other)]);
  return [...names].flatMap((name) => differences(childOf(one, name), childOf(other, name), [...path, name]));
}

/** Copies a tree, and sets the fields at `paths` in the copy. Their parents must exist. */
export function withFields(tree: unknown, paths: readonly Path[], valueAt: (path: Path) => unknown): unknown {
  const copy: unknown = JSON.parse(JSON.stringify(tree));
  for (const path of paths) defineAt(copy, path, { value: valueAt(path), enumerable: true });
  return copy;
}

/** Sets a field whose parent exists. An assignment would treat `__proto__` specially. */
export function defineAt(tree: unknown, path: Path, field: PropertyDescriptor): void {
  Object.defineProperty(fieldAt(tree, path.slice(0, -1)), path.at(-1) as string, {
    ...field,
    configurable: true,
  });
}
