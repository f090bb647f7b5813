// Reads and compares sessions as express-session and @fastify/session store them.
import { isDeepStrictEqual } from 'node:util';
import type { SessionData } from 'express-session';

export function parse({ text }: { readonly text: string }): SessionData {
  return JSON.parse(text) as SessionData;
}

/** Whether the sessions differ only in their cookies. */
export function haveSameFields(one: SessionData, other: SessionData): boolean {
  return isDeepStrictEqual({ ...one, cookie: null }, { ...other, cookie: null });
}

/** In milliseconds since 1970. NaN if the cookie lasts as long as the browser runs: its date is null or false then. */
export function expiryOf({ cookie }: SessionData): number {
  return new Date(cookie?.expires || Number.NaN).getTime();
}

/** Whether the cookies differ only in their dates. */
export function haveSameCookie(one: SessionData, other: SessionData): boolean {
  // express-session itself changes the age by some milliseconds now and then.
  const isSameAge = Math.abs(maxAgeOf(one) - maxAgeOf(other)) < 1_000;
  return isSameAge && isDeepStrictEqual(attributesOf(one), attributesOf(other));
}

function attributesOf({ cookie }: SessionData): object {
  return {
    ...(JSON.parse(JSON.stringify(cookie ?? {})) as object),
    expires: null,
    originalExpires: null,
    originalMaxAge: null,
  };
}

/** How long the cookie lasts after each request, in milliseconds. 0 if it lasts as long as the browser runs. */
export function maxAgeOf({ cookie }: SessionData): number {
  return cookie?.originalMaxAge || 0;
}
