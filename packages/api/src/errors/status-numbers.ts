import type { StatusName } from './api-error.ts';

/** gRPC's numbers of the statuses (grpc/status in the protocol's documentation). */
export const statusNumbers: Readonly<Record<StatusName, number>> = {
  cancelled: 1,
  unknown: 2,
  'invalid-argument': 3,
  'deadline-exceeded': 4,
  'not-found': 5,
  'permission-denied': 7,
  'resource-exhausted': 8,
  'failed-precondition': 9,
  'out-of-range': 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  'data-loss': 15,
  unauthenticated: 16,
};
