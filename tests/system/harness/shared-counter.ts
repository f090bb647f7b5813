/** For the programs of the documentation that count visits in a shared store. */
import assert from 'node:assert/strict';
import { RunningCommand } from '../../compatibility/harness/running-command.ts';
import { eventually } from './eventually.ts';

/** Gives the program's calls a timeout that a takeover on a busy machine does not reach. */
export function withLongTimeout(program: string): string {
  const call = "increment('visits')";
  assert.ok(program.includes(call), program);
  return program
    .replace(call, "increment('visits', 1, { timeoutMs: 120_000 })")
    .replaceAll(/client\.(?:put|get)\('greeting'[^)]*/g, '$&, { timeoutMs: 120_000 }');
}

/** Runs a program that prints `visit N` twice in `directory`. Kills the first process, which is the host, and expects the second to go on. */
export async function checkTwoCounters(directory: string, command: readonly string[]): Promise<void> {
  const start = (): RunningCommand =>
    new RunningCommand('bash', ['-c', 'cd "$0" && exec "$@"', directory, ...command]);
  const visitsOf = ({ output }: RunningCommand): number[] =>
    Array.from(output.matchAll(/visit (\d+)\n/g), ([, number]) => Number(number));
  await using host = start();
  await host.prints(/visit 1\n/);
  await using guest = start();
  await guest.prints(/visit \d+\n/);
  await host[Symbol.asyncDispose]();
  // The old host may have answered an increment that the guest has not printed yet.
  const expected = visitsOf(guest).length + 2;
  await eventually('the second process goes on', () =>
    assert.ok(visitsOf(guest).length >= expected, guest.output),
  );
  const visits = [...visitsOf(host), ...visitsOf(guest)];
  assert.equal(new Set(visits).size, visits.length, `a number was counted twice: ${visits.join()}`);
}
