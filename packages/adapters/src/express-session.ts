import { callbackify } from 'node:util';
import type { KeyValue } from '@quorate/client';
import { OptionNames } from '@quorate/client/internal';
import session, { type SessionData } from 'express-session';
import { adapterNames, type AdapterOptions, adapterSpellings, type Item, KeySpace } from './key-space.ts';

export type QuorateSessionStoreOptions = AdapterOptions & {
  /** How long a session without `cookie.maxAge` lasts after its last use, in seconds. Default: a day. */
  readonly ttl?: number;
};

const storeOptions = new OptionNames<QuorateSessionStoreOptions>(
  { ...adapterNames, ttl: true },
  { spellings: adapterSpellings, notes: { ttl: 'It is in seconds.' } },
);

/** A session lasts so much longer than it must, as a part of its TTL, that most requests need not prolong it. */
const reserve = 1 / 8;

/** What this process knows of a session in the store. */
type StoredSession = {
  /** The session ends at this time, in milliseconds since 1970. */
  readonly endMs: number;
  /** As JSON. */
  readonly text: string;
  readonly revision: number;
};

type Request = Parameters<session.Store['createSession']>[0];
type Callback<Result = void> = (error: unknown, result?: Result) => void;

/**
 * A store for express-session: `session({ store: new QuorateSessionStore({ client }), ... })`.
 *
 * A session ends when it has not been used for its `cookie.maxAge`, or about an eighth later. A request reads its
 * session and writes nothing, unless it has changed the session or an eighth of the time has passed.
 */
export class QuorateSessionStore extends session.Store {
  readonly #space: KeySpace;
  readonly #ttlMs: number;
  /** By the objects that express-session has of them. */
  readonly #stored = new WeakMap<object, StoredSession>();

  constructor(options: QuorateSessionStoreOptions) {
    super();
    storeOptions.check('QuorateSessionStore', options, arguments[1]);
    const { client, prefix = 'sessions/', ttl = 24 * 60 * 60 } = options;
    this.#space = new KeySpace(client, prefix);
    this.#ttlMs = ttl * 1_000;
  }

  override get(sid: string, callback: Callback<SessionData | null>): void {
    settle(this.#get(sid), callback);
  }

  override set(sid: string, data: SessionData, callback?: Callback): void {
    settle(this.#set(sid, data), callback);
  }

  /** Prolongs a session. Does not bring back one that was destroyed, and keeps what other requests have written. */
  override touch(sid: string, data: SessionData, callback?: Callback): void {
    settle(this.#touch(sid, data), callback);
  }

  override destroy(sid: string, callback?: Callback): void {
    settle(this.#destroy(sid), callback);
  }

  /** Deletes all sessions, in steps. */
  override clear(callback?: Callback): void {
    settle(this.#space.clear(), callback);
  }

  /** Also counts sessions that have just ended, until the cluster removes them. */
  override length(callback: Callback<number>): void {
    settle(this.#space.count(), callback);
  }

  /** Loads all sessions into memory, by their ids. */
  override all(callback: Callback<Record<string, SessionData>>): void {
    settle(this.#all(), callback);
  }

  override createSession(request: Request, data: SessionData): session.Session & SessionData {
    const created = super.createSession(request, data);
    const stored = this.#stored.get(data);
    if (stored !== undefined) this.#stored.set(created, stored);
    return created;
  }

  async #get(sid: string): Promise<SessionData | null> {
    const stored = await this.#read(sid);
    if (stored === null) return null;
    const data = JSON.parse(stored.text) as SessionData;
    // The date in the store is that of an earlier request, and this one makes the session last longer.
    const maxAge = data.cookie?.originalMaxAge;
    if (typeof maxAge === 'number') data.cookie.expires = new Date(Date.now() + maxAge);
    this.#stored.set(data, stored);
    return data;
  }

  async #set(sid: string, data: SessionData): Promise<void> {
    const ttlMs = this.#ttlOf(data);
    if (ttlMs <= 0) return this.#destroy(sid);
    const item = toItem(sid, JSON.stringify(data), ttlMs);
    this.#stored.set(data, { ...item, revision: await this.#space.put(item) });
  }

  async #touch(sid: string, data: SessionData): Promise<void> {
    const ttlMs = this.#ttlOf(data);
    if (ttlMs <= 0) return this.#destroy(sid);
    const stored = this.#stored.get(data) ?? (await this.#read(sid));
    if (stored === null) return;
    const written = JSON.parse(stored.text) as SessionData;
    const leftMs = stored.endMs - Date.now();
    const isLongEnough = leftMs >= ttlMs && leftMs <= ttlMs * (1 + 2 * reserve);
    // express-session itself changes the number by some milliseconds now and then.
    if (isLongEnough && Math.abs(maxAgeOf(written) - maxAgeOf(data)) < 1_000) return;
    const text = JSON.stringify({ ...written, cookie: data.cookie });
    const item = toItem(sid, text, ttlMs);
    const revision = await this.#space.putIf(stored.revision, item);
    if (revision !== null) {
      this.#stored.set(data, { ...item, revision });
    } else if (this.#stored.delete(data)) {
      // Another request has written or destroyed the session since this one read it.
      await this.#touch(sid, data);
    }
  }

  async #destroy(sid: string): Promise<void> {
    await this.#space.delete(sid);
  }

  async #all(): Promise<Record<string, SessionData>> {
    const sessions: Record<string, SessionData> = {};
    for await (const entry of this.#space.entries()) {
      const stored = toStored(entry);
      if (stored !== null) sessions[this.#space.nameOf(entry)] = JSON.parse(stored.text) as SessionData;
    }
    return sessions;
  }

  async #read(sid: string): Promise<StoredSession | null> {
    const entry = await this.#space.get(sid);
    return entry === null ? null : toStored(entry);
  }

  /** How long the session may be idle, in milliseconds. Not positive if it is over. */
  #ttlOf({ cookie }: SessionData): number {
    // The date is null or false if the cookie lasts as long as the browser runs.
    const leftMs = new Date(cookie?.expires || Number.NaN).getTime() - Date.now();
    return Number.isNaN(leftMs) ? this.#ttlMs : leftMs;
  }
}

/** How long the cookie lasts after each request, in milliseconds. 0 if it lasts as long as the browser runs. */
function maxAgeOf({ cookie }: SessionData): number {
  return cookie?.originalMaxAge || 0;
}

/** A value in the store is the end of the session in milliseconds since 1970, a space, and the session as JSON. */
function toItem(
  sid: string,
  text: string,
  ttlMs: number,
): Item & Omit<StoredSession, 'revision'> & { readonly ttlMs: number } {
  const lifeMs = Math.ceil(ttlMs * (1 + reserve));
  const endMs = Date.now() + lifeMs;
  return { name: sid, value: `${endMs} ${text}`, ttlMs: lifeMs, endMs, text };
}

/** Null if the session is over: its lease removes it up to some seconds later. */
function toStored(entry: KeyValue): StoredSession | null {
  const value = entry.text();
  const space = value.indexOf(' ');
  const endMs = Number(value.slice(0, space));
  return endMs <= Date.now() ? null : { endMs, text: value.slice(space + 1), revision: entry.modRevision };
}

function settle<Result>(result: Promise<Result>, callback: Callback<Result> = warnOfFailure): void {
  callbackify(async () => result)(callback);
}

function warnOfFailure(error: unknown): void {
  if (error instanceof Error) process.emitWarning(error);
}
