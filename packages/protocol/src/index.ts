export * from './messages.ts';
/** @deprecated Import `@quorate/protocol/peer`. */
export * as peer from './generated/quorate/peer/v1/peer.ts';
