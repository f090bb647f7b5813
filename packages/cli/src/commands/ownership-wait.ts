import { type Bytes, type Leader, type QuorateClient, QuorateError } from '@quorate/client';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-code.ts';
import { printable } from '@quorate/text/printable';
import type { Interruption } from '../interruption.ts';
import { write } from '../output.ts';

/** A lock or an election that a command wants to own. */
export type OwnershipRequest = {
  readonly client: QuorateClient;
  readonly name: Bytes;
  /** The value that others see while this process owns the name. */
  readonly value: Bytes;
  /** Such as `the lock nightly`. */
  readonly title: string;
  /** False if the command tries only once. */
  readonly waits: boolean;
};

/**
 * Calls `own` and, until it resolves, prints the current owner on standard error. Rejects with a CliError if
 * interrupted, because a script must not go on without the ownership.
 */
export async function waitForOwnership<Owned>(
  request: OwnershipRequest,
  own: () => Promise<Owned>,
  interruption: Interruption,
  context: Context,
): Promise<Owned> {
  const waiting = new AbortController();
  const signal = AbortSignal.any([waiting.signal, interruption.signal]);
  try {
    if (!request.waits) return await own();
    const first = await request.client.leader(request.name, { signal });
    const printing = printOwners(request, first, signal, context);
    try {
      return await own();
    } finally {
      waiting.abort();
      await printing;
    }
  } catch (error) {
    // A key that may be left ends with this process's lease. Scripts need the exit code that says that nothing was run.
    const isLate = error instanceof QuorateError && error.code === 'deadline-exceeded';
    if (interruption.signal.aborted)
      throw new CliError(`interrupted while waiting for ${request.title}`, { cause: error });
    if (isLate && error.reason === 'taken') throw heldByAnother(request.title);
    throw isLate && error.outcome === 'unknown' ? error.cause : error;
  }
}

/** The error of a command that gives up although the cluster works. Scripts expect the exit code of a timeout. */
export function heldByAnother(title: string): CliError {
  return new CliError(`another owner has ${title}`, {
    exitCode: exitCodes.unavailable.code,
    hint: 'Try again later, or give a longer --wait.',
  });
}

/**
 * Prints each owner until this process is the owner. `first` is the owner before the request: another process, even if
 * its value is the same.
 */
async function printOwners(
  { client, name, value, title }: OwnershipRequest,
  first: Leader | null,
  signal: AbortSignal,
  { stderr }: Context,
): Promise<void> {
  try {
    for await (const owner of client.observe(name, { signal })) {
      const isOther = owner.fencingToken === first?.fencingToken;
      if (!isOther && Buffer.from(value).equals(owner.entry.value)) return;
      await write(stderr, `waiting for ${title}: ${describe(owner)}\n`);
    }
  } catch (error) {
    // `own` sends requests to the same members, and reports the failure.
    if (!(error instanceof QuorateError)) throw error;
  }
}

/** Other programs may store no value in a lock: then the key, which contains a lease id, identifies the owner. */
function describe({ key, entry }: Leader): string {
  const name = printable(key);
  return entry.value.length === 0 ? `${name} holds it` : `${printable(entry.value)} holds it (${name})`;
}
