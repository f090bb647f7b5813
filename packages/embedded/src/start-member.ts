import assert from 'node:assert/strict';
import { importOnce } from '@quorate/protocol/runtime';
import { checkOptions } from './check-options.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import { configure } from './member-configuration.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { shareMember } from './shared/shared-member.ts';

const importRunningMember = importOnce(async () => import('./running-member.ts'));

/** Does the work of `openMember`. */
export async function startMember(given: OpenMemberOptions, surplus: unknown): Promise<EmbeddedMember> {
  const options = checkOptions('openMember', given, surplus);
  const configuration = configure(options);
  if (options.shared === true) return shareMember(options, configuration);
  const { runMember } = await importRunningMember();
  const { member } = await runMember(options, configuration);
  assert(member !== null, 'a member without a host has a client');
  return member;
}
