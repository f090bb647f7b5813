import { type Codec, WireError } from '@quorate/protocol';
import type { Connection } from './connection.ts';

/** A method of the API with one request and one response. */
export type UnaryMethod<Request, Response> = {
  readonly path: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
};

/** Sends a best-effort internal request, without retries. Resolves to null if the request fails for any reason. */
export async function askOnce<Request, Response>(
  connection: Connection,
  method: UnaryMethod<Request, Response>,
  request: Request,
  timeoutMs: number,
): Promise<Response | null> {
  const body = method.request.encode(request).finish();
  const attempt = { path: method.path, body, timeoutMs, signal: undefined, session: null, operation: null };
  const result = await connection.unary(attempt);
  try {
    return result.ok ? method.response.decode(result.body) : null;
  } catch (error) {
    // Ignore a malformed answer here. Ordinary calls to this endpoint will report the problem.
    if (error instanceof WireError) return null;
    throw error;
  }
}
