/** What the other packages of Quorate need from the client. It can change in any release. */
export { grpcStatus } from '@quorate/grpc/client';
export { SendQueue } from '@quorate/grpc/internal/send-queue';
export { readFittingPage } from '@quorate/protocol/internal/pages';
/** @internal The published types leave the symbol out, so they must leave out this export too. */
export { ownershipCountsDowntime } from './client-options.ts';
export { lateTimerMs, systemClock } from './clock.ts';
export { guardKey } from './coordination/key-guard.ts';
export * from './options/option-names.ts';
export { withUnknownOutcome } from './quorate-error.ts';
export { attemptsPerTurn } from './transact/cluster-turn.ts';
export { formatEndpoint } from './transport/endpoint.ts';
