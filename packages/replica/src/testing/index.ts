export { ManualClock } from './manual-clock.ts';
export { pong, testPeerCalls, type TransportsUnderTest } from './peer-call-contract.ts';
export { silentLogger } from './silent-logger.ts';
