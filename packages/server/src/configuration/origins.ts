import { advice, type Wording } from '@quorate/protocol/internal';

type Origin = {
  /** The variable, or the line of a file. */
  readonly source: string;
  /** The value, if it is a file or a directory. A message about that need not name the option. */
  readonly path?: string;
};

/** By the name of an option, what has set it. Flags and defaults are left out. */
export type Origins = Readonly<Record<string, Origin>>;

/**
 * Adds to a message the origins of the options and paths that it names. Its reader looks for a flag, and would not find the
 * variable that a unit or an image sets.
 */
export function withOrigins(message: Wording, origins: Origins = {}): Wording {
  const named = typeof message === 'string' ? [] : message.options;
  const notes = Object.entries(origins)
    .filter(
      ([option, { path }]) =>
        named.includes(option) || (path !== undefined && hasPath(String(message), path)),
    )
    .map(([option, { source }]) => `${option} is from ${source}`);
  return notes.length === 0 ? message : advice`${message} (${notes.join('; ')})`;
}

function hasPath(message: string, path: string): boolean {
  return [' ', '/', ':', ',', ';'].some((end) =>
    ` ${message} `.includes(` ${path.replace(/\/$/, '')}${end}`),
  );
}
