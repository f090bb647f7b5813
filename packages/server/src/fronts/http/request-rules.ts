import type { IncomingMessage } from 'node:http';
import { type Answer, json } from './answer.ts';

// An `import` would load the module's lazy parts, such as its WebSocket client, at each start of a member.
const { STATUS_CODES } = process.getBuiltinModule('node:http');

/** The maximum size of a request line and its headers, in bytes. */
export const headersMaxBytes = 16 * 1024;

/** The gRPC status codes, which the gateway's errors also carry. */
const codes = { invalidArgument: 3, deadlineExceeded: 4, unimplemented: 12 } as const;

function refusal(status: number, message: string, code: number = codes.invalidArgument): Answer {
  return json(status, { error: message, message, code });
}

/** The responses to requests that reach no route. */
export const refusals = {
  tooSlow: refusal(408, 'the headers of the request did not arrive in time', codes.deadlineExceeded),
  cutOff: refusal(400, 'the connection ended before the request was complete'),
  tunnel: refusal(501, 'this is no proxy, so it does not serve CONNECT', codes.unimplemented),
  expectation: refusal(417, 'the header Expect can only be 100-continue'),
} as const;

/**
 * The response to bytes that Node's parser rejects. The parser's reasons are fixed strings that contain nothing from
 * the request.
 */
export function parseRefusal({ code, reason }: { readonly code?: string; readonly reason?: string }): Answer {
  if (code === 'HPE_HEADER_OVERFLOW') {
    return refusal(431, `the URL and the headers together are larger than ${headersMaxBytes} bytes`);
  }
  if (code === 'HPE_CHUNK_EXTENSIONS_OVERFLOW')
    return refusal(413, 'the extensions of a chunk are too large');
  return refusal(400, `the request is not valid HTTP/1.1: ${reason ?? code}`);
}

/**
 * The response to a request that the parser accepts but RFC 9112 forbids (sections 3.2 and 6.1). Null for any other
 * request.
 */
export function headRefusal({ headers, rawHeaders, httpVersion }: IncomingMessage): Answer | null {
  if (httpVersion === '2.0') {
    return refusal(505, 'a connection of HTTP/2 must begin with its preface', codes.unimplemented);
  }
  const hosts = rawHeaders.filter((text, index) => index % 2 === 0 && /^host$/i.test(text)).length;
  if (hosts > 1 || (hosts === 0 && httpVersion === '1.1')) {
    return refusal(400, `a request needs one header Host, and this one has ${hosts}`);
  }
  if (/[\s@]/.test(headers.host ?? ''))
    return refusal(400, 'the header Host must be a host, or a host and a port');
  const coding = headers['transfer-encoding'];
  if (coding === undefined) return null;
  if (httpVersion !== '1.1') return refusal(400, 'HTTP/1.0 has no Transfer-Encoding; send Content-Length');
  if (coding.toLowerCase() === 'chunked') return null;
  return /,\s*chunked$/i.test(coding)
    ? refusal(501, 'the header Transfer-Encoding can only be chunked', codes.unimplemented)
    : refusal(400, 'the header Transfer-Encoding can only be chunked');
}

/**
 * Turns a target such as `http://host/path` into a path, and replaces the Host header with the target's host (RFC 9112,
 * section 3.2.2). The path stays as it is, because dots and slashes in it may belong to a key.
 */
export function useOriginForm(request: IncomingMessage): void {
  const [, host, rest = ''] = /^https?:\/\/([^/?#@]+)([/?].*)?$/i.exec(request.url ?? '') ?? [];
  if (host === undefined) return;
  request.headers.host = host;
  request.url = rest.startsWith('/') ? rest : `/${rest}`;
}

/** Serializes the last response of a connection, for cases in which Node has created no response object. */
export function lastResponse({ status, contentType, body }: Answer, wallMs: number, isHead: boolean): string {
  return [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    `content-type: ${contentType}`,
    `content-length: ${Buffer.byteLength(body)}`,
    'x-content-type-options: nosniff',
    `date: ${new Date(wallMs).toUTCString()}`,
    'connection: close',
    '',
    isHead ? '' : Buffer.from(body).toString(),
  ].join('\r\n');
}
