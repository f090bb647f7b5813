export { ManualClock } from './manual-clock.ts';
export { pong, testPeerCalls } from './peer-call-contract.ts';
export { silentLogger } from './silent-logger.ts';
