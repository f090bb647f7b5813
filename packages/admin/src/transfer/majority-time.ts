/** A member takes a sample every two seconds, and a report waits as long for its slowest member. */
const sampleToleranceMs = 10_000;
const sampleMeanAgeMs = 1_000;

/**
 * The wall-clock time of a cluster as a client can tell it, in milliseconds since 1970. It is the exact time of one member, unless most
 * voters disagree with that. `sampledMs` has the wall-clock times of the latest samples of the voters, from a cluster report.
 */
export function majorityTimeMs(memberMs: number, sampledMs: readonly number[]): number {
  const others = sampledMs.filter((ms) => Math.abs(ms - memberMs) > sampleToleranceMs);
  if (others.length * 2 <= sampledMs.length) return memberMs;
  return (
    (sampledMs.toSorted((one, other) => one - other)[sampledMs.length >> 1] ?? memberMs) + sampleMeanAgeMs
  );
}
