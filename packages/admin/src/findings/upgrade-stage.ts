/** What a member announces. Null stands for no answer, and in `versionMax` also for a release that is too old to say. */
export type Announcement = {
  readonly name: string;
  readonly release: string | null;
  readonly versionMax: number | null;
  readonly isHolding: boolean;
};

/** How far an upgrade has come. `text` and `advice` are for people; `advice` is null if nothing is left to do. */
export type UpgradeStage = {
  readonly stage: 'complete' | 'mixed' | 'waiting' | 'held' | 'pending';
  readonly text: string;
  readonly advice: string | null;
};

const raise = '"quorate cluster-version raise"';

/** `delay` is the option cluster-version-delay, as text. */
export function upgradeStage(version: number, members: readonly Announcement[], delay: string): UpgradeStage {
  const answering = members.filter(({ release }) => release !== null);
  const highest = Math.max(version, ...answering.map(({ versionMax }) => versionMax ?? 0));
  if (highest === version) {
    return { stage: 'complete', text: `${version}, the highest that the members understand`, advice: null };
  }
  const older = answering.filter(({ versionMax }) => (versionMax ?? 0) <= version);
  if (older.length > 0) {
    return {
      stage: 'mixed',
      text: `${version}; ${highest} needs a newer release on ${names(older)}`,
      advice: `Upgrade ${names(older)}, one member at a time. Until the version rises, every member can go back to its earlier release.`,
    };
  }
  const next = Math.min(...answering.map(({ versionMax }) => versionMax ?? 0));
  const silent = members.filter(({ release }) => release === null);
  if (silent.length > 0) {
    return {
      stage: 'waiting',
      text: `${version}; ${next} waits for an answer from ${names(silent)}`,
      advice: `Start or remove ${names(silent)}. The version rises only when every member answers.`,
    };
  }
  const holding = members.filter(({ isHolding }) => isHolding);
  if (holding.length > 0) {
    return {
      stage: 'held',
      text: `${version}; ${next} is held back by ${names(holding)}`,
      advice: `When you no longer need to roll back, run ${raise}, or restart ${names(holding)} without --hold-cluster-version.`,
    };
  }
  return {
    stage: 'pending',
    text: `${version}; it rises to ${next} about ${delay} after the last restart of a member`,
    advice: `Earlier releases cannot run afterwards. To raise it now, run ${raise}. To keep rollback possible, restart a member with --hold-cluster-version.`,
  };
}

function names(members: readonly Announcement[]): string {
  return members.map(({ name }) => name).join(', ');
}
