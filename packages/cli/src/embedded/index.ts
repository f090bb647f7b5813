/** The library in the package `quorate`: the client, and a member of a replicated store that runs inside a program. */
export * from '@quorate/client';
export { ConfigurationError, ServerError, type ServerErrorCode } from '@quorate/server/internal';
export type {
  BackupMoment,
  OpenMemberOptions,
  RestoredMoment,
  RestoreOptions,
  TextLogger,
  WantedMoment,
} from './member-options.ts';
export type { EmbeddedMember } from './embedded-member.ts';
export { openMember, restoreMember, restoreMemberAt } from './open-member.ts';
