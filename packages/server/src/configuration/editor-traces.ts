/** Detects what an editor may leave in an environment file or a script. Shells and systemd pass it on to the member. */

/** Completes a sentence that begins with the source of a value. */
export const notUtf8 =
  'has bytes that are not UTF-8, as in a file that was saved as Latin-1; save the whole file as UTF-8';

/** Describes an encoding or line-ending mistake in a flag or variable, as the rest of a sentence. Null if none. */
export function editorTraceIn(value: string): string | null {
  if (value.includes('\ufffd')) return notUtf8;
  return value.endsWith('\r')
    ? 'ends with a carriage return; save its file with LF line ends, not CRLF'
    : null;
}

/** Warns about variables whose names begin with the byte order mark of their environment file. */
export function markedVariables(names: readonly string[]): readonly string[] {
  return names
    .filter((name) => /^\ufeff(ETCD|QUORATE)_/.test(name))
    .map(
      (name) =>
        `${name.slice(1)} is ignored, because a byte order mark precedes it; save its file without one`,
    );
}
