import type { SessionStamp } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';

/** The metadata key for a write's stamp in its client session. `quorate/v1/sessions.proto` describes the format. */
const sessionKey = 'quorate-session';

const predecessorsMax = 128;

const form = /^(\d{1,20}) (\d{1,16}) (\d{1,16}) (\d{1,10})((?: \d{1,16}){0,128})$/;

/**
 * Reads the session stamp of a call's write. Returns undefined if the client sent no stamp. Throws `invalid-argument`
 * if the metadata is malformed, because ignoring it could execute a write twice.
 */
export function sessionOf(call: { metadata(name: string): string | null }): SessionStamp | undefined {
  const value = call.metadata(sessionKey);
  if (value === null) return undefined;
  const [, id, sequence, firstIncomplete, nonce, rest = ''] = form.exec(value) ?? [];
  return checked({
    session: BigInt(id ?? 0),
    sequence: Number(sequence),
    firstIncomplete: Number(firstIncomplete),
    nonce: Number(nonce),
    predecessors: rest === '' ? undefined : { sequences: rest.slice(1).split(' ').map(Number) },
  });
}

/** The session stamp of a write in a message that carries many writes. Throws `invalid-argument` if it is invalid. */
export function stampOf(
  { session, firstIncomplete }: Pick<SessionStamp, 'session' | 'firstIncomplete'>,
  { sequence, nonce, predecessors }: Pick<SessionStamp, 'sequence' | 'nonce' | 'predecessors'>,
): SessionStamp {
  return checked({
    session,
    sequence,
    firstIncomplete: Math.min(firstIncomplete, sequence),
    nonce,
    predecessors,
  });
}

function checked(stamp: SessionStamp): SessionStamp {
  const { session, sequence, firstIncomplete, nonce, predecessors } = stamp;
  const isEarlier = (each: number): boolean => each >= 1 && each < sequence;
  const isValid =
    session > 0n &&
    session < 2n ** 64n &&
    Number.isSafeInteger(sequence) &&
    firstIncomplete >= 1 &&
    firstIncomplete <= sequence &&
    nonce < 2 ** 32 &&
    (predecessors === undefined ||
      (predecessors.sequences.length <= predecessorsMax && predecessors.sequences.every(isEarlier)));
  if (isValid) return stamp;
  const message = `the place of a write in a session must be "SESSION SEQUENCE FIRST_INCOMPLETE NONCE" in decimal numbers, and then at most ${predecessorsMax} earlier sequence numbers, as in the metadata ${sessionKey}`;
  throw new ApiError('invalid-argument', message, 'none');
}
