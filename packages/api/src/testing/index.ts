export { RecordingLogger } from './recording-logger.ts';
export { soloApi, soloApiOptions } from './solo-api.ts';
export { SoloMember } from './solo-member.ts';
export { type StandInHandler, standInWatch } from './stand-in-watch.ts';
export { testClients } from './test-clients.ts';
