import { parseArgs, type ParseArgsOptionsConfig } from 'node:util';

export type ReplicationMode = 'vanilla' | 'pipelined' | 'nilext';
export type Engine = 'sqlite' | 'segments' | 'memory' | 'lmdb';

/** A mistake on the command line. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** Parses flags with `parseArgs` of Node.js, including `--no-x`. Throws a UsageError for an unknown flag. */
export function readFlags<Flags extends ParseArgsOptionsConfig>(args: readonly string[], flags: Flags) {
  try {
    return parseArgs({ args: [...args], allowNegative: true, options: flags }).values;
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

/** Parses a whole number within bounds. Throws a UsageError that names the option. */
export function integer(name: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || value < min || value > max) {
    throw new UsageError(`--${name} takes a whole number from ${min} to ${max}, got "${text}"`);
  }
  return value;
}

/** Checks that a value is one of several words. Throws a UsageError that names the option. */
export function choice<T extends string>(name: string, text: string, choices: readonly T[]): T {
  const found = choices.find((candidate) => candidate === text);
  if (found === undefined) {
    throw new UsageError(`--${name} takes ${choices.join(', ')}, got "${text}"`);
  }
  return found;
}
