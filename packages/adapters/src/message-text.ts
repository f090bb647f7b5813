import { randomUUID } from 'node:crypto';
import { isArrayBuffer } from 'node:util/types';

/**
 * Writes a message as one line: a marker, a space, and JSON. Binary data becomes a string of the marker and base64.
 * The marker is random, so no string from a user can pass for binary data. Like socket.io, it respects `toJSON`.
 */
export function toLine(message: unknown): string {
  let marker = '';
  const json = JSON.stringify(message, function (this: Record<string, unknown>, name, value: unknown) {
    // `value` is the result of `toJSON`, which a Buffer has too.
    const bytes = bytesOf(this[name]) ?? bytesOf(value);
    if (bytes === null) return value;
    marker ||= randomUUID();
    return marker + bytes.toString('base64');
  });
  return `${marker} ${json}`;
}

/** The inverse of `toLine`. Binary data comes back as a Buffer. Throws a `SyntaxError` for other text. */
export function fromLine(line: string): unknown {
  const space = line.indexOf(' ');
  if (space <= 0) return JSON.parse(line);
  const marker = line.slice(0, space);
  return JSON.parse(line.slice(space), (_name, value: unknown) =>
    typeof value === 'string' && value.startsWith(marker) ? Buffer.from(value.slice(space), 'base64') : value,
  );
}

function bytesOf(value: unknown): Buffer | null {
  if (isArrayBuffer(value)) return Buffer.from(value);
  return ArrayBuffer.isView(value) ? Buffer.from(value.buffer, value.byteOffset, value.byteLength) : null;
}
