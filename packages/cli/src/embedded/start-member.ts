import { checkOptions } from './check-options.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import { configure } from './member-configuration.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { runMember } from './running-member.ts';
import { shareMember } from './shared/shared-member.ts';

/** Does the work of `openMember`. */
export async function startMember(given: OpenMemberOptions, surplus: unknown): Promise<EmbeddedMember> {
  const options = checkOptions('openMember', given, surplus);
  const configuration = configure(options);
  if (options.shared === true) return shareMember(options, configuration);
  return (await runMember(options, configuration)).member;
}
