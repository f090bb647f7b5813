// The checks that need an idle machine, because a process that gets no CPU also loses locks and reaches timeouts.
import { Check } from '../shared/check.ts';
import { readJournals } from '../shared/journal.ts';
import type { Stall } from './commit-audit.ts';
import type { FaultTime, FaultTimes } from './fault-times.ts';
import { computingLockDurationMs, lockDurationMs, titleOf } from './workload.ts';

/** A worker renews a lock when half of its time is left, so a shorter fault cannot make the lock expire. */
const explainingFaultMinMs = lockDurationMs / 2;
/** One attempt can reach its timeout behind other work. A call that starves fails again and again. */
const unexplainedFailuresMax = 2;
/** The description of a stall has the faults of this much time before its deadline. */
const shownFaultsMs = 30_000;

/** Prints the number of stalls for each cause, and every stall that neither a kill nor a pause explains. */
export function checkStalls(stalls: readonly Stall[], times: FaultTimes): Check {
  const check = new Check('an injected fault explains every stall', 'stalls');
  for (const [cause, group] of Map.groupBy(stalls, (stall) => causeOf(stall, times))) {
    console.log(`${String(group.length).padStart(7)} stalls with the cause: ${cause}`);
    for (const stall of group) {
      if (cause !== 'kill' && cause !== 'pause') console.log(`        ${describe(stall, times)}`);
      check.observe(cause === 'none' ? describe(stall, times) : null);
    }
  }
  return check;
}

/** An outage, or a pause of the caller, explains the attempts that it overlaps. */
export async function checkRepeatedCalls(directory: string, times: FaultTimes): Promise<Check> {
  const check = new Check('no flow, list or add starves without a fault', 'calls');
  let count = 0;
  const calls = await readJournals(directory, 'repeated-call');
  for (const { process, what, failures } of calls) {
    const unexplained = failures.filter(
      ({ fromMs, untilMs }) => times.of(process, fromMs, untilMs).length === 0,
    );
    const shown = unexplained.map(({ untilMs, message }) => `${timeOf(untilMs)} ${message}`).join('; ');
    check.observe(unexplained.length > unexplainedFailuresMax ? `the ${what} of ${process}: ${shown}` : null);
    count += unexplained.length;
  }
  console.log(`${String(count).padStart(7)} attempts of flows, lists and adds that failed without a fault`);
  const undisturbed = calls.filter(
    ({ process, fromMs, untilMs }) => times.of(process, fromMs, untilMs).length === 0,
  );
  for (const [what, group] of Map.groupBy(undisturbed, (call) => call.what)) {
    const longestMs = Math.max(...group.map(({ fromMs, untilMs }) => untilMs - fromMs));
    console.log(`${String(longestMs).padStart(7)} ms for the slowest ${what} without a fault`);
  }
  return check;
}

/** A fault counts only if it met the holder between its last renewal of the lock and the lock's deadline. */
function causeOf({ lock }: Stall, times: FaultTimes): FaultTime['kind'] | 'none' {
  if (lock === null) return 'none';
  const { holder, deadlineMs } = lock;
  const lockMs = titleOf(holder) === 'computing' ? computingLockDurationMs : lockDurationMs;
  const faults = times
    .of(holder, deadlineMs - lockMs, deadlineMs)
    .filter(({ fromMs, untilMs }) => untilMs - fromMs >= explainingFaultMinMs);
  const fault = faults.find(({ kind }) => kind !== 'outage') ?? faults[0];
  return fault?.kind ?? 'none';
}

function describe({ job, start, lock, revision, seenMs }: Stall, times: FaultTimes): string {
  const stall = `start ${start} of ${job.name} ${JSON.stringify(job.record.data)} has stalled at revision ${revision}, seen at ${timeOf(seenMs)}`;
  if (lock === null) return `${stall}, without a lock`;
  const faults = times
    .of(lock.holder, lock.deadlineMs - shownFaultsMs, seenMs)
    .map(({ kind, fromMs, untilMs }) => `${kind} at ${timeOf(fromMs)} for ${untilMs - fromMs} ms`);
  const held = `${lock.holder} fetched it at ${timeOf(lock.sinceMs)}, and last wrote it at revision ${lock.revision} with the deadline ${timeOf(lock.deadlineMs)}`;
  return `${stall}; ${held}; its recent faults: ${faults.join(', ') || 'none'}`;
}

/** In the form of the members' logs. */
function timeOf(dateMs: number): string {
  return new Date(dateMs).toISOString();
}
