// `@quorate/replica/internal`: for the other packages of Quorate. It can change in any release.
export { LoadShedder } from './load-shedder.ts';
export { CleanupStack } from './cleanup-stack.ts';
export { LargestPrefixes } from './integrity/largest-prefixes.ts';
export { defaultVersionPolicy } from './options/version-policy.ts';
export type { HistoryObserver } from './options/backup-options.ts';
export type { ChainCheck } from './shipper/chain-check.ts';
export { Rotation } from './reads/rotation.ts';
export { defaultRetention, type RetentionPolicy } from './options/history-options.ts';
export { type Admission, admit } from './membership/admission.ts';
export type { Asked, Description } from './membership/start/answers.ts';
export { BootstrapGuard, type BootstrapGuardOptions } from './membership/start/bootstrap-guard.ts';
export { defaultStartLimits, mustBeAdded } from './membership/start/decide-start.ts';
export { isFalseStart } from './membership/start/false-start.ts';
export {
  type BackupQuery,
  describeBackup,
  emptyRevision,
  isOfInitialMembers,
  type OwnBackup,
} from './membership/start/own-backup.ts';
export { runStart, type StartPeers } from './membership/start/run-start.ts';
export { searchBucket } from './membership/start/search-bucket.ts';
export type { Joined, StartLimits, StartOutcome, StartSettings } from './membership/start/start-facts.ts';
export type { MachineTime, RenewalFile } from './options/renewal-file.ts';
export { sleep } from './pause.ts';
export { hasRestoredState, sourcesOf } from './sources-of.ts';
export {
  areOfOtherTimelines,
  claimOf,
  type HistoryClaim,
  type StampedMessage,
  type StampedRequest,
} from './identity/history-claim.ts';
export { type TimelineHandshake, timelineHandshakeOf } from './identity/timeline-handshake.ts';
export { CallStages, type Stage, type StageSources, type StageTimes } from './timing/call-stages.ts';
export { LoopStalls } from './timing/loop-stalls.ts';
export type { SimulatedLimits } from './driver/client-requests.ts';
