import { type ApiError, statusNumbers } from '@quorate/api/internal';
import type { ServerStatus } from '@quorate/grpc/server';

/** The trailing metadata of a failed call that says what is known of its effect: `none` or `unknown`. */
export const outcomeKey = 'quorate-outcome';

/** How a failure ends a call. */
export function errorStatus({ status, message, outcome, operationIndex }: ApiError): ServerStatus {
  const operation = operationIndex === undefined ? [] : ['quorate-operation', String(operationIndex)];
  return { code: statusNumbers[status], message, metadata: [outcomeKey, outcome, ...operation] };
}
