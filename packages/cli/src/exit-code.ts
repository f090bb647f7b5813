import type { QuorateError } from '@quorate/client';

/** The exit codes and their meanings, as the help and docs/reference/cli.md print them. Scripts depend on the codes. */
export const exitCodes = {
  ok: { code: 0, meaning: 'the command succeeded' },
  error: { code: 1, meaning: 'the cluster refused the request, or another error occurred' },
  usage: { code: 2, meaning: 'the command line or standard input is invalid' },
  notFound: { code: 3, meaning: 'get: the key does not exist' },
  unavailable: {
    code: 4,
    meaning:
      'no member could be reached, no member leads, or no answer came in time; lock, elect: --wait has run out',
  },
  unknownOutcome: { code: 5, meaning: 'a write was sent but no answer came: it may have taken effect' },
  mustNotRun: {
    code: 6,
    meaning:
      'serve: the member was removed from its cluster or has lost data, and must not be started again on this data',
  },
} as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes]['code'];

/** The exit code for an error of the client. */
export function exitCodeOf(error: QuorateError): ExitCode {
  if (error.outcome === 'unknown') return exitCodes.unknownOutcome.code;
  return error.isOutage ? exitCodes.unavailable.code : exitCodes.error.code;
}
