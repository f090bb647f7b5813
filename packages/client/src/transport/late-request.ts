import { type CallStatus, grpcStatus, localStatus } from '@quorate/grpc/client';

const waits = {
  answer: 'the request was sent',
  turn: 'the request was not sent, because this process was too busy',
  stream: 'the request was not sent, because the connection had no free stream',
  room: 'the request was not sent, because flow control held it back',
  window: 'flow control held back a part of the request',
  'shared-window': 'flow control held back this request or later ones',
} as const;

/** What a request on an open connection can wait for. */
export type RequestWait = keyof typeof waits;

/** The status of a request that has timed out. Its message says how far the request got. */
export function lateStatus(timeoutMs: number, wait: RequestWait): CallStatus {
  return localStatus(
    grpcStatus.deadlineExceeded,
    `no answer within ${Math.round(timeoutMs)} ms: ${waits[wait]}`,
  );
}
