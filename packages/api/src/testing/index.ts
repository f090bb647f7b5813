export { RecordingLogger } from './recording-logger.ts';
export { soloApi, soloApiOptions } from './solo-api.ts';
export { SoloMember } from './solo-member.ts';
export { testAccess } from './test-authentication.ts';
