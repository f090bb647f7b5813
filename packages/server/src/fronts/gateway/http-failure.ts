import { type ApiError, httpStatuses, statusNumbers } from '@quorate/api';

// An `import` would load the module's lazy parts, such as its WebSocket client, at each start of a member.
const { STATUS_CODES } = process.getBuiltinModule('node:http');

/** A failure as a response of the gateway. */
export type HttpFailure = { readonly httpStatus: number; readonly body: object };

/** The response to a call that failed before it answered anything. */
export function failureOf({ status, message }: ApiError): HttpFailure {
  return {
    httpStatus: httpStatuses[status],
    body: { error: message, message, code: statusNumbers[status] },
  };
}

/** The last line of a failed stream. */
export function streamFailureOf({ status, message }: ApiError): object {
  const code = statusNumbers[status];
  const httpCode = httpStatuses[status];
  return {
    error: { grpc_code: code, http_code: httpCode, message, http_status: STATUS_CODES[httpCode] ?? '', code },
  };
}
