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
export function withOrigins(message: string, origins: Origins = {}): string {
  const notes = Object.entries(origins)
    .filter(
      ([option, { path }]) =>
        mentionOf(option).test(message) || (path !== undefined && hasPath(message, path)),
    )
    .map(([option, { source }]) => `${option} is from ${source}`);
  return notes.length === 0 ? message : `${message} (${notes.join('; ')})`;
}

function mentionOf(option: string): RegExp {
  // A name without a hyphen is also an ordinary word.
  const before = option.includes('-') ? String.raw`(?<![\w/-])(--)?` : '(^|--)';
  return new RegExp(String.raw`${before}${option}(?![\w/-])`);
}

function hasPath(message: string, path: string): boolean {
  return [' ', '/', ':', ',', ';'].some((end) =>
    ` ${message} `.includes(` ${path.replace(/\/$/, '')}${end}`),
  );
}
