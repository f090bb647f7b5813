import { printable } from '@quorate/text/printable';

const encoder = new TextEncoder();
/** Spaces that a browser would drop or merge, and those that look like a plain one. */
const hiddenSpaces = /^ +| +$| {2,}|[^\S ]/g;

/** The exact name of a key, user, role, member, job or queue: with escapes, and a space that would be hidden is `\x20`. */
export function shownName(name: string | Uint8Array): string {
  return printable(typeof name === 'string' ? encoder.encode(name) : name).replaceAll(
    hiddenSpaces,
    (spaces) => Array.from(encoder.encode(spaces), (byte) => `\\x${byte.toString(16)}`).join(''),
  );
}
