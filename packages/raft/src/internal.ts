// `@quorate/raft/internal`: for the other packages of Quorate. It can change in any release.
export type { TermStartOption } from './options.ts';
