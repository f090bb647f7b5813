// `@quorate/raft/internal`: for the other packages of Quorate. It can change in any release.
export { withFirstCommand } from './options.ts';
export { lastTerm } from './log.ts';
