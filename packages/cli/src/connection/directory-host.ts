import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { codeOf, messageOf } from '@quorate/protocol/realms';
import { callHost, lastHolderOf } from '@quorate/server/directory-sockets';
import { followHost } from '@quorate/embedded/follow-host';
import { explainNoHost } from '@quorate/embedded/no-host';
import { findOutdatedHost, type HostState } from '@quorate/embedded/shared-state';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-code.ts';
import { parseDuration } from '../format/units.ts';

/** How long no socket may answer before the directory counts as unused. The next host listens within half a second. */
const gapTries = 40;
const retryPauseMs = 50;

/** The host of a shared directory. */
export type HostReport = {
  readonly pid: number;
  readonly release: string;
  /** How many processes share the store, the host too. */
  readonly processes: number;
};

async function connectToHost(dataDir: string, triesMax: number, signal: AbortSignal): Promise<Socket> {
  for (let tries = 1; ; tries += 1) {
    const call = await callHost(dataDir);
    if (call.kind === 'connected') return call.socket;
    const isFinal = codeOf(call.error) === 'EACCES' || !existsSync(`${dataDir}/lock`);
    if (isFinal || tries === triesMax || signal.aborted) {
      const details = { cause: call.error, exitCode: exitCodes.unavailable.code };
      if (call.kind === 'queue-full') throw await silence(dataDir);
      if (call.kind !== 'nobody') throw new CliError(messageOf(call.error), details);
      const { problem, hint } = await explainNoHost(dataDir, call.error);
      throw new CliError(problem, { ...details, hint });
    }
    await sleep(retryPauseMs);
  }
}

/**
 * Waits through a takeover until the member is open, and asks the host who it is. It creates nothing. `timeout` is the option of
 * that name; if it is given, the wait also outlasts a time without any host. Rejects with a `CliError` that says why there is none.
 */
export async function describeHost(
  dataDir: string,
  timeout: string | undefined,
  signal: AbortSignal | undefined,
): Promise<HostReport> {
  const timeoutMs = Math.ceil(parseDuration('--timeout', timeout ?? '5s'));
  const triesMax = timeout === undefined ? gapTries : Infinity;
  const done = new AbortController();
  const ended = AbortSignal.any([
    done.signal,
    AbortSignal.timeout(timeoutMs),
    ...(signal === undefined ? [] : [signal]),
  ]);
  const states: HostState[] = [];
  const heard = (state: HostState | null): void => {
    if (state?.isOpen === true && states.push(state) > 0) done.abort();
  };
  while (!ended.aborted) {
    const socket = await connectToHost(dataDir, triesMax, ended);
    // The host sends its state at once only to a caller that has sent a message.
    socket.write('{}\n');
    if (!(await followHost(socket, { heard, ticked: () => undefined }, ended))) await sleep(retryPauseMs);
  }
  const [state] = states;
  if (state === undefined) throw await silence(dataDir);
  const outdated = findOutdatedHost(state);
  if (outdated !== null) throw new CliError(outdated.message, { exitCode: exitCodes.unavailable.code });
  // The host has counted this command too.
  return { pid: state.pid, release: state.release, processes: state.processes - 1 };
}

export function hostText({ pid, release, processes }: HostReport): string {
  return `process ${pid}, release ${release}; ${processes === 1 ? 'no other process shares' : `${processes} processes share`} the store`;
}

async function silence(dataDir: string): Promise<CliError> {
  const holder = (await lastHolderOf(dataDir)) ?? 'its process';
  return new CliError(`the host of ${dataDir}, ${holder}, is paused, blocked or still starting`, {
    exitCode: exitCodes.unavailable.code,
    hint: 'Try again with a longer --timeout. Another process takes over only when that one has ended.',
  });
}
