import { type ApiError, statusNumbers } from '@quorate/api';
import type { ServerStatus } from '@quorate/grpc/server';

/** The trailer that says whether a failed call may have taken effect: `none` or `unknown`. */
export const outcomeKey = 'quorate-outcome';

/** The gRPC status and trailers with which a failed call ends. */
export function errorStatus({ status, message, outcome, operationIndex }: ApiError): ServerStatus {
  const operation = operationIndex === undefined ? [] : ['quorate-operation', String(operationIndex)];
  return { code: statusNumbers[status], message, metadata: [outcomeKey, outcome, ...operation] };
}
