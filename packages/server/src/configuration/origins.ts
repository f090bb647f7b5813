import { advice, type Wording } from '@quorate/text';

type Origin = {
  /** The variable, or the line of a file. */
  readonly source: string;
  /** The value, if it is a path. A message may name the path without naming the option. */
  readonly path?: string;
};

/** The source of each option's value, by option name. Flags and defaults are left out. */
export type Origins = Readonly<Record<string, Origin>>;

/**
 * Appends the origins of the options and paths that a message names. Otherwise the reader would look for a flag, and
 * miss the variable that a systemd unit or a container image sets.
 */
export function withOrigins(message: Wording, origins: Origins): Wording {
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
