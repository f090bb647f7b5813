import type { SessionStamp } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';

/** The metadata that places a write in its client's session. `quorate/v1/sessions.proto` describes it. */
const sessionKey = 'quorate-session';

const form = /^(\d{1,20}) (\d{1,16}) (\d{1,16}) (\d{1,10})$/;

/**
 * Reads the place of a call's write in its client's session. Returns undefined if the client uses none. Throws
 * `invalid-argument` if the metadata is malformed, because ignoring it could execute a write twice.
 */
export function sessionOf(call: { metadata(name: string): string | null }): SessionStamp | undefined {
  const value = call.metadata(sessionKey);
  if (value === null) return undefined;
  const [, id, sequence, firstIncomplete, nonce] = form.exec(value) ?? [];
  const stamp = {
    session: BigInt(id ?? 0),
    sequence: Number(sequence),
    firstIncomplete: Number(firstIncomplete),
    nonce: Number(nonce),
  };
  checkStamp(stamp);
  return stamp;
}

/** Throws `invalid-argument` if the place of a write in a session makes no sense. */
export function checkStamp({ session, sequence, firstIncomplete, nonce }: SessionStamp): void {
  const isSound =
    session > 0n &&
    session < 2n ** 64n &&
    Number.isSafeInteger(sequence) &&
    firstIncomplete >= 1 &&
    firstIncomplete <= sequence &&
    nonce < 2 ** 32;
  if (isSound) return;
  const message = `the place of a write in a session must be "SESSION SEQUENCE FIRST_INCOMPLETE NONCE" in decimal numbers, as in the metadata ${sessionKey}`;
  throw new ApiError('invalid-argument', message, 'none');
}
