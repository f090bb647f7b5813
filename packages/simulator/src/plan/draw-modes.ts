import type { RandomStream } from '@quorate/raft/testing';
import type { FaultSetting } from './draw-faults.ts';
import type { Fault, Target } from './fault.ts';

/**
 * Draws changes of the mode for three of four runs that start in the mode nilext. Most rounds are quick and leave the other
 * members as they are, so that leaders with and without the option follow each other.
 */
export function drawModeChanges({ members, durationMs }: FaultSetting, random: RandomStream): Fault[] {
  const faults: Fault[] = [];
  const change = (atMs: number, target: Target, isNilext: boolean): void => {
    faults.push({ atMs, kind: 'mode', target, isNilext, downMs: random.pick([1, 20, 200]) });
  };
  for (let rounds = random.pick([0, 1, 2, 4]); rounds > 0; rounds -= 1) {
    let atMs = random.integer(Math.ceil(durationMs * 0.7));
    const hosts = random.shuffled(Array.from({ length: members }, (_, host) => host));
    const changed = random.chance(0.4) ? hosts : hosts.slice(0, 1);
    const gapMs = random.pick([10, 100, 400]);
    for (const host of changed) change((atMs += gapMs), host, false);
    // The next leader may be one without the option.
    for (let count = random.between(1, 5); count > 0; count -= 1) {
      atMs += random.between(300, 1000);
      if (random.chance(0.4)) change(atMs, 'leader', true);
      else faults.push({ atMs, kind: 'transfer', to: random.pick(hosts.slice(0, 2)), lateMs: 0, deafMs: 0 });
    }
    for (const host of changed) change((atMs += gapMs), host, true);
  }
  return faults.filter(({ atMs }) => atMs < durationMs);
}
