import type { HttpRequest } from '../http-messages.ts';

/**
 * Whether a browser may have sent this request, which has no origin and went to a host name without TLS.
 *
 * Header values are not enough to decide: a page may set `Accept`, `Accept-Language` and, by the Fetch standard and in
 * Firefox, `User-Agent`, and it may drop `Referer`. Then all values equal those of the `fetch` of Node.js. But a page
 * cannot remove `Accept-Language`, cannot touch `Accept-Encoding`, `Connection` and `Sec-Fetch-Mode`, and cannot
 * reorder the headers that the browser sends anyway. In case of doubt, the function returns true.
 */
export function mayBeFromBrowser(request: HttpRequest): boolean {
  const { headers } = request;
  // A browser sends this header only to `https://` URLs and to localhost, which DNS rebinding cannot reach.
  if (headers['sec-fetch-mode'] !== undefined) return false;
  // Every browser's user agent contains "Gecko", and in Chromium a page cannot change that.
  if (headers['user-agent']?.includes('Gecko') === true) return true;
  // curl, Python, Go, Java and Bun send no Accept-Language.
  if (headers['accept-language'] === undefined) return false;
  const names = headerNamesOf(request);
  // Browsers capitalize these header names. Node.js and Deno do not.
  if (!names.includes('accept-encoding') && !names.includes('connection')) return true;
  // HAProxy and HTTP/2 write all names in lower case, but keep the order. Firefox always begins with these two.
  return names[0] === 'host' && names[1] === 'user-agent';
}

/**
 * The header names, in the order and letter case in which they arrived. In HTTP/2, the pseudo-headers stand for the
 * host.
 */
function headerNamesOf(request: HttpRequest): readonly string[] {
  if ('rawHeaders' in request && Array.isArray(request.rawHeaders)) {
    return request.rawHeaders.filter((_text, at) => at % 2 === 0).map(String);
  }
  return ['host', ...Object.keys(request.headers).filter((name) => name !== 'host' && !name.startsWith(':'))];
}
