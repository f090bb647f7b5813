import { once } from 'node:events';
import type { ClientRequest, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { callHost, clientSocketOf } from '@quorate/server/directory-sockets';

const retryPauseMs = 50;

export type SocketRequest = {
  readonly path: string;
  readonly method?: string | undefined;
  readonly headers?: OutgoingHttpHeaders;
};

/**
 * Begins an HTTP request to the member of a shared directory, on a connection of its own. It waits for a host until `signal`
 * aborts, and then rejects with the error of the last attempt.
 */
export async function requestMember(
  dataDir: string,
  request: SocketRequest,
  signal: AbortSignal,
): Promise<ClientRequest> {
  // Without an agent, nothing would close a connection that is kept alive.
  const headers = { ...request.headers, connection: 'close' };
  for (;;) {
    const call = await callHost(dataDir, clientSocketOf);
    // An import would load the module in every process, and few of them need it.
    if (call.kind === 'connected')
      return process
        .getBuiltinModule('node:http')
        .request({ ...request, headers, createConnection: () => call.socket });
    if (signal.aborted) throw call.error;
    await sleep(retryPauseMs);
  }
}

/** Reads a path of the member. Rejects with the error of the system, or with that of `signal`. */
export async function readFromMember(
  dataDir: string,
  path: string,
  signal: AbortSignal,
): Promise<{ readonly status: number | undefined; readonly body: string }> {
  const request = await requestMember(dataDir, { path }, signal);
  const cancel = (): void => void request.destroy(new Error('no answer came in time'));
  // Without a listener, an error after the response has begun would end the process. Reading the body reports it.
  request.on('error', () => request.destroy());
  signal.addEventListener('abort', cancel);
  try {
    const answered = once(request.end(), 'response');
    if (signal.aborted) cancel();
    const [response] = (await answered) as [IncomingMessage];
    return { status: response.statusCode, body: await text(response) };
  } finally {
    signal.removeEventListener('abort', cancel);
    request.destroy();
  }
}
