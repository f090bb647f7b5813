// `@quorate/client/reports`: for the command line.
export { readClusterReport, readKeyHistory, readRevisionSpans } from './administration/cluster-report.ts';
export { searchJobs } from './jobs/job-search.ts';
export type { HistoryEnd } from './keys/versions.ts';
