// The rules by which the command and the console judge a cluster. They run in browsers, too.
export { checkLeader, judgeCluster, unreachableAdvice } from './cluster-rules.ts';
export type { BackupMoment, BackupState, ClusterFacts, Concern, MemberFacts, Setting } from './facts.ts';
export { Check, type Finding, partiesBy } from './finding.ts';
export { judgeMember } from './member-rules.ts';
export { figuresOf, type NamedQuota, quotasAround, quotaState } from './quota-fill.ts';
export { memberAt, parseMemberUrl, planStart, type StartedMember } from './start-arguments.ts';
export { type UpgradeStage, upgradeStage } from './upgrade-stage.ts';
