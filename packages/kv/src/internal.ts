// `@quorate/kv/internal`: for the other packages of Quorate. It can change in any release.
export { clusterVersionMax, firstRaisedVersion, versionOfCommand, versionOfKind } from './cluster-version.ts';
export { validateRange } from './validation.ts';
export type { HistoryMeter } from './history-meter.ts';
