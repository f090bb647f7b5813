import { type KeyWrite, KeyWriter, writeKinds } from './key-writes.ts';
import type { Program } from './programs.ts';

/** Makes several writes of any kinds to a key of its own without awaiting them, while its connections break. */
export async function writeBursts(program: Program, key: string, record: KeyWrite[]): Promise<never> {
  const { process, random, cluster } = program;
  // A quota has room only for small values.
  const allowed = writeKinds.filter((kind) => kind !== 'large' || cluster.plan.quotaBytes === undefined);
  const writer = await KeyWriter.open(program, record);
  for (;;) {
    await process.sleep(random.exponential(400));
    if (random.chance(0.2)) process.clock.setTimer(random.exponential(5), () => process.breakConnections());
    const kinds = random.chance(0.5) ? allowed : [random.pick(allowed), random.pick(allowed)];
    const begun: Promise<void>[] = [];
    for (let left = random.between(2, 8); left > 0; left -= 1) {
      begun.push(writer.write(random.pick(kinds), key));
      if (random.chance(0.2)) await process.sleep(random.exponential(2));
    }
    await Promise.all(begun);
  }
}
