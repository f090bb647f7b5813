import { isUtf8 } from 'node:buffer';
import { decoderFor, decodeTextFile } from '@quorate/text';
import { BackupError } from '../format/backup-error.ts';

const keyMinBytes = 32;
/** 32 random bytes have fewer different values with a probability below 10^-13. */
const distinctMinBytes = 17;

export type BackupKey = {
  readonly bytes: Uint8Array;
  readonly path: string;
  /** Several lines of the file are each a whole key, and `bytes` is all lines joined. See `checkJoinedKey`. */
  readonly isJoined: boolean;
};

/**
 * Reads the content of a key file: at least 32 random bytes in hexadecimal or base64, or exactly 32 as they are. The same
 * bytes are the same key in every form. A password is refused, because whoever has the bucket can try passwords without limit.
 * Throws a BackupError `key`, which names `path` and nothing of the content.
 */
export function parseBackupKey(content: Uint8Array, path: string): BackupKey {
  const refuse = (problem: string): BackupError =>
    new BackupError('key', `the key file ${path} ${problem}. Make a key with: openssl rand -hex 32 > FILE`);
  const bytes = Buffer.from(content);
  const text = decoderFor(bytes).decode(bytes);
  // A short password in UTF-16 can have 32 bytes, too.
  const isRaw = bytes.length === keyMinBytes && !isUtf8(bytes) && !/^[ -~\s]*$/.test(text);
  // `decodeTextFile` refuses NUL, but backups may depend on a key file that has one in a comment.
  const withEmptyComments = Buffer.from(isRaw ? '' : text.replaceAll(/#[^\r\n]*/g, '#'));
  const lines = decodeTextFile(withEmptyComments, { refuse })
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
  if (!isRaw && lines.length === 0) throw refuse('is empty');
  const key = isRaw ? bytes : decode(lines.join(''));
  const isJoined = lines.filter((line) => (decode(line)?.length ?? 0) >= keyMinBytes).length > 1;
  if (key === null && isJoined)
    throw new BackupError('key', `the key file ${path} holds several keys; keep one`);
  if (key === null) throw refuse('holds no key in hexadecimal or base64, and a password is not accepted');
  if (key.length < keyMinBytes) throw refuse(`holds a key of ${key.length} bytes, and needs ${keyMinBytes}`);
  const steps = key.subarray(1).map((byte, at) => byte - (key[at] ?? 0));
  const isText = key.every((byte) => byte < 0x80);
  if (isText || Math.min(new Set(key).size, new Set(steps).size) < distinctMinBytes) {
    throw refuse('holds a key that is not random');
  }
  return { bytes: key, path, isJoined };
}

function decode(text: string): Buffer | null {
  if (/^[0-9a-f]+$/i.test(text)) return text.length % 2 === 0 ? Buffer.from(text, 'hex') : null;
  // Words are valid base64, too. Random base64 has both cases in plenty.
  const hasBothCases = [/[a-z]/g, /[A-Z]/g].every(
    (one) => (text.match(one)?.length ?? 0) >= text.length / 20,
  );
  return hasBothCases && /^[\w+/-]+={0,2}$/.test(text) ? Buffer.from(text, 'base64') : null;
}
