// @fastify/session saves the whole session after every request. A save here writes only the parts that its request has
// changed, the fields or the cookie, and otherwise prolongs the stored session.
import type { SessionData } from 'express-session';
import { expiryOf, haveSameCookie, haveSameFields, maxAgeOf, parse } from './session-data.ts';

type FastifySession = SessionData & {
  /** Compares the fields, but not the cookie, with those at the load or at the end of the last save. */
  readonly isModified?: () => boolean;
  readonly sessionId?: string;
  readonly __fastifySessionMetadata?: { readonly generation?: string };
};

/** One save of a request's session. */
export type Save = {
  readonly sid: string;
  /** The generation that the stored session must have. */
  readonly generation: string;
  /** A copy of the session at the time of the call. */
  readonly data: SessionData;
  readonly hasNewFields: boolean;
  /** Null if the cookie with which the request began is unknown. */
  readonly hasNewCookie: boolean | null;
};

const cookieAtRead = Symbol('cookieAtRead');
type CookieOptions = { readonly [cookieAtRead]?: SessionData };

/**
 * Lets `saveOf` find the cookie with which a request began. Without it, a cookie that differs from the stored one may be
 * this request's change or another's. Fastify copies a session that it has read, but keeps what `cookie.toJSON()` returns
 * under a symbol of the copy. The mark does not show in the session's keys or JSON.
 */
export function markRead(data: FastifySession): void {
  if (data.__fastifySessionMetadata === undefined || !data.cookie) return;
  const stored: object = data.cookie;
  const cookie = { ...stored } as SessionData['cookie'];
  // Fastify counts the age from the beginning of each request.
  if (maxAgeOf(data) > 0) cookie.expires = new Date(Date.now() + maxAgeOf(data));
  const toJSON = (): CookieOptions => ({ ...stored, [cookieAtRead]: { cookie } as SessionData });
  Object.defineProperty(stored, 'toJSON', { value: toJSON });
}

/** Whether this is a request's session in a release without `compareAndSet`, which saves every session with `set`. */
export function isOfOlderFastify(sid: string, session: FastifySession): boolean {
  return session.sessionId === sid && session.__fastifySessionMetadata === undefined;
}

/** `text` is the session as JSON, and `before` the same at its last save. */
export function saveOf(
  sid: string,
  generation: string,
  session: FastifySession,
  text: string,
  before: string | undefined,
): Save {
  const data = parse({ text });
  // A regenerated session is new, although it counts as unmodified.
  if (session.isModified === undefined || generationOf(sid, data) !== generation)
    return { sid, generation, data, hasNewFields: true, hasNewCookie: true };
  const saved = before === undefined ? undefined : parse({ text: before });
  // `isModified` misses a change that was made while the last save was under way.
  const hasNewFields = session.isModified() || (saved !== undefined && !haveSameFields(saved, data));
  const start = saved ?? markOf(session);
  const hasNewCookie =
    start === undefined ? null : differsInCookie(start, data) || expiryOf(data) < expiryOf(start);
  return { sid, generation, data, hasNewFields, hasNewCookie };
}

/** Returns the session after a save, or null if the save is for another generation. */
export function applySave(stored: SessionData, save: Save): SessionData | null {
  if (generationOf(save.sid, stored) !== save.generation) return null;
  const { data, hasNewFields, hasNewCookie } = save;
  const differs = differsInCookie(stored, data);
  const prolongs = !differs && expiryOf(data) > expiryOf(stored);
  const { cookie } = (hasNewCookie ?? differs) || prolongs ? data : stored;
  return { ...(hasNewFields ? data : stored), cookie };
}

function markOf(session: SessionData): SessionData | undefined {
  return Object.getOwnPropertySymbols(session)
    .map((symbol) => (Reflect.get(session, symbol) as CookieOptions | undefined)?.[cookieAtRead])
    .find((mark) => mark !== undefined);
}

/** A cookie's date counts only if no `maxAge` moves it with each request. */
function differsInCookie(one: SessionData, other: SessionData): boolean {
  return !haveSameCookie(one, other) || (maxAgeOf(one) === 0 && !Object.is(expiryOf(one), expiryOf(other)));
}

/** Fastify keeps the id of a session that it regenerates, and changes this. */
function generationOf(sid: string, data: FastifySession): string {
  return data.__fastifySessionMetadata?.generation ?? sid;
}
