import type { PlainFigures } from '../run/plain-workload.ts';
import type { RunResult } from '../run/run-plan.ts';
import type { SlipFigures } from '../slips/run-slips.ts';

/** Sums up the figures of all runs. */
export class Tally {
  /** The seeds of runs whose histories were too expensive to check. */
  readonly undecidedSeeds: number[] = [];
  /** The seeds of runs in which a snapshot transfer extended a deadline. */
  readonly slowTransferSeeds: number[] = [];
  readonly figures = {
    runs: 0,
    events: 0,
    simulatedMs: 0,
    answered: 0,
    unknown: 0,
    failed: 0,
    messages: 0,
    faults: 0,
    deaths: 0,
    undecided: 0,
    compactions: 0,
    compactedEntries: 0,
    installs: 0,
    runsWithCompaction: 0,
    runsWithInstall: 0,
    lockTurns: 0,
    lockActs: 0,
    lockRefusals: 0,
    lockOvertaken: 0,
    leaderSightings: 0,
    accessChanges: 0,
    accessAllowed: 0,
    accessRefused: 0,
    accessWatchersEnded: 0,
    jobRuns: 0,
    increments: 0,
    transactions: 0,
    fastWrites: 0,
    quotaChanges: 0,
    countSteps: 0,
    writesWhileCounting: 0,
    quotaRefusals: 0,
    reserveWrites: 0,
    raisesWhileFull: 0,
    httpAnswers: 0,
    httpPages: 0,
    httpEvents: 0,
    httpResumptions: 0,
    httpCuts: 0,
    backupObjects: 0,
    backupRemovals: 0,
    backupChains: 0,
    backupRestores: 0,
    backupTimes: 0,
    backupRefusals: 0,
    backupDeadlines: 0,
    fixedLockTurns: 0,
    fixedLockUndos: 0,
    undos: 0,
    undosResumed: 0,
    undosFromBackup: 0,
    mixedRuns: 0,
    upgrades: 0,
    rollbacks: 0,
    raisedUnderFaults: 0,
    slipRuns: 0,
    slipTimelines: 0,
    slipWrites: 0,
    otherTimelineStops: 0,
    rollbackStops: 0,
    staleAlarms: 0,
    slipReplacements: 0,
    slipFaults: 0,
    slipRestores: 0,
    slowestRecoveryMs: 0,
  };

  add({ figures, plan }: RunResult): void {
    const sum = this.figures;
    sum.runs += 1;
    sum.events += figures.events;
    sum.simulatedMs += figures.simulatedMs;
    sum.answered += figures.operations.answered;
    sum.unknown += figures.operations.unknown;
    sum.failed += figures.operations.failed;
    sum.messages += figures.messages.sent;
    sum.faults += plan.faults.length;
    sum.deaths += figures.deaths;
    const { compactions, compactedEntries, installs } = figures.snapshots;
    sum.compactions += compactions;
    sum.compactedEntries += compactedEntries;
    sum.installs += installs;
    sum.runsWithCompaction += compactions > 0 ? 1 : 0;
    sum.runsWithInstall += installs > 0 ? 1 : 0;
    const { turns, accepted, refused, overtaken, sightings } = figures.locks;
    sum.lockTurns += turns;
    sum.lockActs += accepted;
    sum.lockRefusals += refused;
    sum.lockOvertaken += overtaken;
    sum.leaderSightings += sightings;
    const { access } = figures;
    sum.accessChanges += access.changes;
    sum.accessAllowed += access.allowed;
    sum.accessRefused += access.refused;
    sum.accessWatchersEnded += access.watchersEnded;
    sum.jobRuns += figures.jobRuns;
    sum.increments += figures.increments;
    sum.transactions += figures.transactions ?? 0;
    sum.fastWrites += figures.fastWrites;
    sum.backupObjects += figures.backup?.objects ?? 0;
    sum.backupRemovals += figures.backup?.removals ?? 0;
    sum.backupChains += figures.backup?.chains ?? 0;
    sum.backupRestores += figures.backup?.restores ?? 0;
    sum.backupTimes += figures.backup?.timestamps ?? 0;
    sum.backupRefusals += figures.backup?.refusals ?? 0;
    sum.backupDeadlines += figures.backup?.deadlines ?? 0;
    sum.fixedLockTurns += figures.fixedLock?.turns ?? 0;
    sum.fixedLockUndos += figures.fixedLock?.undos ?? 0;
    sum.undos += figures.undo?.undos ?? 0;
    sum.undosResumed += figures.undo?.resumed ?? 0;
    sum.undosFromBackup += figures.undo?.fromBackup ?? 0;
    sum.mixedRuns += plan.versions === undefined ? 0 : 1;
    sum.upgrades += figures.versions.upgrades;
    sum.rollbacks += figures.versions.rollbacks;
    sum.raisedUnderFaults += figures.versions.raisedUnderFaults;
    if (figures.quotas !== null) this.#addQuotas(figures.quotas);
    if (figures.http !== null) this.#addHttp(figures.http);
    if (figures.slips !== null) this.#addSlips(figures.slips);
    if (figures.undecided) {
      sum.undecided += 1;
      this.undecidedSeeds.push(plan.seed);
    }
    if (figures.hadSlowTransfer) this.slowTransferSeeds.push(plan.seed);
    sum.slowestRecoveryMs = Math.max(sum.slowestRecoveryMs, figures.recoveryMs);
  }

  /** Short texts for the progress bar. */
  progress(elapsedMs: number): readonly string[] {
    const { runs, simulatedMs, answered } = this.figures;
    const seconds = Math.max(elapsedMs, 1) / 1000;
    return [
      `${runs} runs`,
      `${(runs / seconds).toFixed(1)}/s`,
      `${(simulatedMs / 1000 / seconds).toFixed(0)}x real time`,
      `${answered} operations`,
    ];
  }

  /** The summary at the end. */
  describe(elapsedMs: number): string {
    const sum = this.figures;
    const seconds = Math.max(elapsedMs, 1) / 1000;
    const rate = (sum.runs / seconds).toFixed(1);
    const speed = (sum.simulatedMs / 1000 / seconds).toFixed(0);
    return [
      `${sum.runs} runs in ${seconds.toFixed(1)} s (${rate} runs/s)`,
      `${(sum.simulatedMs / 3_600_000).toFixed(2)} simulated hours (${speed} times real time)`,
      `${sum.answered} operations checked, ${sum.unknown} with unknown outcome, ${sum.failed} that failed without effect`,
      `${sum.faults} scheduled faults, ${sum.deaths} processes ended, ${sum.messages} messages, ${sum.events} events`,
      `${sum.compactions} compactions of ${sum.compactedEntries} entries in ${sum.runsWithCompaction} runs, ${sum.installs} snapshots installed in ${sum.runsWithInstall} runs`,
      `${sum.lockTurns} turns of holders of locks, ${sum.lockActs} acts accepted, ${sum.lockRefusals} refused by the store, ${sum.lockOvertaken} outside after a later holder; leaders seen ${sum.leaderSightings} times`,
      `${sum.accessChanges} changes of permissions; ${sum.accessAllowed} requests and events allowed, ${sum.accessRefused} refused, ${sum.accessWatchersEnded} watchers ended`,
      `${sum.jobRuns} runs of scheduled jobs, ${sum.increments} increments answered, ${sum.transactions} calls of transact resolved`,
      `${sum.httpAnswers} answers of /kv/ checked, ${sum.httpPages} further pages, ${sum.httpEvents} events; ${sum.httpResumptions} streams resumed, ${sum.httpCuts} cut within a revision`,
      `${sum.quotaChanges} changes of quotas, ${sum.countSteps} further steps of counts, ${sum.writesWhileCounting} writes during counts, ${sum.quotaRefusals} refusals; ${sum.reserveWrites} writes in the reserve, ${sum.raisesWhileFull} raises of a full store`,
      `${sum.fastWrites} writes complete after one round trip`,
      `${sum.backupObjects} objects backed up in ${sum.backupChains} chains, ${sum.backupRemovals} removed; ${sum.backupRestores} restores, ${sum.backupTimes} dates, ${sum.backupRefusals} refusals and ${sum.backupDeadlines} deadlines checked`,
      `${sum.fixedLockTurns} turns at the lock with a fixed name, ${sum.fixedLockUndos} undos of its prefix`,
      `${sum.undos} mistakes undone, ${sum.undosResumed} by a resumed run, ${sum.undosFromBackup} from the backup`,
      `${sum.mixedRuns} runs with mixed versions: ${sum.upgrades} upgrades, ${sum.rollbacks} rollbacks, ${sum.raisedUnderFaults} raises before the faults ended`,
      `${sum.slipRuns} runs with slips: ${sum.slipWrites} writes in ${sum.slipTimelines} histories, ${sum.otherTimelineStops} stops for another history, ${sum.rollbackStops} for a rollback, ${sum.staleAlarms} alarms STALE, ${sum.slipReplacements} members replaced, ${sum.slipFaults} faults of links and disks, ${sum.slipRestores} restores`,
      `slowest recovery ${(sum.slowestRecoveryMs / 1000).toFixed(1)} s`,
      `${this.slowTransferSeeds.length} runs needed more time for a snapshot transfer${listOf(this.slowTransferSeeds)}`,
      `${sum.undecided} histories undecided${listOf(this.undecidedSeeds)}`,
    ].join('\n');
  }

  #addQuotas(quotas: NonNullable<RunResult['figures']['quotas']>): void {
    const sum = this.figures;
    sum.quotaChanges += quotas.changes;
    sum.countSteps += quotas.countSteps;
    sum.writesWhileCounting += quotas.writesWhileCounting;
    sum.quotaRefusals += quotas.refusals;
    sum.reserveWrites += quotas.reserveWrites;
    sum.raisesWhileFull += quotas.raisesWhileFull;
  }

  #addHttp(http: PlainFigures): void {
    const sum = this.figures;
    sum.httpAnswers += http.answers;
    sum.httpPages += http.pages;
    sum.httpEvents += http.events;
    sum.httpResumptions += http.resumptions;
    sum.httpCuts += http.cuts;
  }

  #addSlips(slips: SlipFigures): void {
    const sum = this.figures;
    sum.slipRuns += 1;
    sum.slipTimelines += slips.timelines;
    sum.slipWrites += slips.writes;
    sum.otherTimelineStops += slips.otherTimelineStops;
    sum.rollbackStops += slips.rollbackStops;
    sum.staleAlarms += slips.staleAlarms;
    sum.slipReplacements += slips.replacements;
    sum.slipFaults += slips.faults;
    sum.slipRestores += slips.restores;
  }
}

function listOf(seeds: readonly number[]): string {
  return seeds.length === 0 ? '' : ` (seeds ${seeds.join(', ')})`;
}
