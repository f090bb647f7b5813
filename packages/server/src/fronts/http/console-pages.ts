import type { ConsoleFile } from '@quorate/console';
import { codeOf } from '@quorate/protocol/realms';
import type { FrontContext } from '../front.ts';
import { type Answer, json } from './answer.ts';
import { memberOrigins } from './member-origins.ts';
import type { HttpRequest } from '../http-messages.ts';

/**
 * The pages may only load what this member serves, and call the cluster's members. So a bug in a page can neither run
 * foreign code nor send data elsewhere.
 */
function contentSecurityPolicy(origins: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    ["connect-src 'self'", ...new Set(origins)].join(' '),
    "img-src 'self' data:",
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
}

const consolePath = '/console/';

/**
 * Serves the console at `/console/`. Its files are the same for everybody and contain no data, so they need no login:
 * the pages get all data from the JSON gateway. `member.json` identifies this member before a page sends it a token,
 * lists the members that the page may fail over to, and says whether a login is needed.
 */
export class ConsolePages {
  readonly #member: FrontContext['member'];
  readonly #directoryHost: FrontContext['directoryHost'];

  constructor(member: FrontContext['member'], directoryHost?: FrontContext['directoryHost']) {
    this.#directoryHost = directoryHost;
    this.#member = member;
  }

  /** Answers a request for the console, or returns null if it is for something else. */
  async answer(request: HttpRequest, path: string): Promise<Answer | null> {
    // The redirect is relative, because a proxy may serve the member under a path prefix.
    if (path === '/console' || (path === '/' && isFromBrowser(request))) return redirect('console/');
    if (!path.startsWith(consolePath)) return null;
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      const message = 'the console answers GET only';
      return { ...json(405, { error: 'method not allowed', message, code: 12 }), headers: { allow: 'GET' } };
    }
    if (path === `${consolePath}member.json`) return this.#identity();
    const files = await loadFiles();
    if (files === null) {
      const message =
        'the console is no longer on the disk: if Quorate was upgraded or moved, restart this member';
      return json(503, { error: 'unavailable', message, code: 14 });
    }
    const file = files.get(path.slice(consolePath.length) || 'index.html');
    if (file === undefined) {
      return json(404, { error: 'not found', message: `the console has no file ${path}`, code: 5 });
    }
    const origins = memberOrigins(this.#member).map(({ origin }) => origin);
    return answerFile(request, file, contentSecurityPolicy(origins));
  }

  #identity(): Answer {
    const { clusterId, memberId } = this.#member.status();
    const name = this.#member.store.memberAttributes().get(memberId)?.name ?? memberId.toString(16);
    // Learners refuse most calls.
    const voters = memberOrigins(this.#member).filter(({ isLearner }) => !isLearner);
    const origins = [...new Set(voters.map(({ origin }) => origin))];
    const identity = {
      clusterId: clusterId.toString(16),
      name,
      origins,
      hasLogins: this.#member.store.auth.isEnabled,
      host: this.#directoryHost?.describe(),
    };
    return { ...json(200, identity), headers: { 'cache-control': 'no-store' } };
  }
}

/** Most members never serve the console, so it is loaded at the first request. Null if the package is gone by then. */
async function loadFiles(): Promise<ReadonlyMap<string, ConsoleFile> | null> {
  try {
    const { consoleFiles } = await import('@quorate/console');
    return await consoleFiles();
  } catch (error) {
    if (codeOf(error) === 'ERR_MODULE_NOT_FOUND') return null;
    throw error;
  }
}

function answerFile({ headers: asked }: HttpRequest, file: ConsoleFile, policy: string): Answer {
  const { contentType, etag } = file;
  const headers = {
    // Browsers revalidate the file on each use, so they never mix the files of two releases.
    'cache-control': 'no-cache',
    'content-security-policy': policy,
    'referrer-policy': 'no-referrer',
    vary: 'accept-encoding',
    etag,
  };
  if (asked['if-none-match']?.includes(etag) === true) return { status: 304, contentType, body: '', headers };
  const accepted = asked['accept-encoding'] ?? '';
  for (const [encoding, body] of [
    ['br', file.brotli],
    ['gzip', file.gzip],
  ] as const) {
    if (accepted.split(/[,;] ?/).includes(encoding)) {
      return { status: 200, contentType, body, headers: { ...headers, 'content-encoding': encoding } };
    }
  }
  return { status: 200, contentType, body: file.bytes, headers };
}

function isFromBrowser({ method, headers }: HttpRequest): boolean {
  return method === 'GET' && headers.accept?.includes('text/html') === true;
}

function redirect(location: string): Answer {
  return { status: 302, contentType: 'text/plain', body: '', headers: { location } };
}
