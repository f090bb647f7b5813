// The rules by which the command and the console judge a cluster. They run in browsers, too.
export {
  type BackupFinding,
  backupFindings,
  type BackupMoment,
  type BackupState,
} from './backup-findings.ts';
export { quotasAround, quotaState } from './quota-fill.ts';
export { type Setting, settingDifferences } from './settings.ts';
export { memberAt, parseMemberUrl, planStart, type StartedMember } from './start-arguments.ts';
export { type UpgradeStage, upgradeStage } from './upgrade-stage.ts';
