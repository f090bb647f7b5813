// The rules by which the command and the console judge a cluster. They run in browsers, too.
export {
  alarmAdvice,
  type AlarmType,
  isStaleMessage,
  silentAlarmAdvice,
  staleMessage,
} from './alarm-advice.ts';
export {
  type BackupFinding,
  backupFindings,
  type BackupMoment,
  type BackupState,
} from './backup-findings.ts';
export { type Level, levelOf, limits, probeLimits } from './limits.ts';
export { peerProblemPhrases } from './peer-problems.ts';
export { quotasAround, quotaState } from './quota-fill.ts';
export { type Setting, settingDifferences } from './settings.ts';
export { shellWord } from './shell-word.ts';
export { memberAt, parseMemberUrl, planStart, type StartedMember } from './start-arguments.ts';
export { type UpgradeStage, upgradeStage } from './upgrade-stage.ts';
export { notJoinedMessage, notJoinedReason } from './not-joined.ts';
