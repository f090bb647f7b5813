import { callbackify, inspect, isDeepStrictEqual } from 'node:util';
import { type KeyValue, QuorateError } from '@quorate/client';
import { OptionNames } from '@quorate/client/internal';
import session, { type SessionData } from 'express-session';
import { KeyBatcher } from './key-batcher.ts';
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

/** How often `compareAndSet` tries while other calls write the same session. */
const attemptsMax = 100;

/** What this process knows of a session in the store. */
type StoredSession = {
  readonly sid: string;
  /** The session ends at this time, in milliseconds since 1970. */
  readonly endMs: number;
  /** As JSON. */
  readonly text: string;
  readonly revision: number;
  /** Tells the session from a later one with the same id. */
  readonly createRevision: number;
};

type SessionItem = ReturnType<typeof toItem>;

/** A call of `compareAndSet`. `generation` is the one that the stored session must have. */
type Save = { readonly generation: string; readonly item: SessionItem };

/** What a batch has left in the store: the session's revision, and the saves that this write stands for. */
type Written = { readonly revision: number; readonly items: readonly SessionItem[] };

/** The result of a save. `written` is null if its batch had nothing to write. */
type Saved = { readonly isAccepted: boolean; readonly written: Written | null };

type Request = Parameters<session.Store['createSession']>[0];
type Callback<Result = void> = (error: unknown, result?: Result) => void;

/**
 * A store for express-session and @fastify/session: `session({ store: new QuorateSessionStore({ client }), ... })`.
 *
 * A session ends when it has not been used for its `cookie.maxAge`, or about an eighth later. With Express, a request
 * reads its session and writes nothing, unless it has changed the session or an eighth of the time has passed.
 */
export class QuorateSessionStore extends session.Store {
  readonly #space: KeySpace;
  readonly #ttlMs: number;
  /** By the objects that express-session has of them. */
  readonly #stored = new WeakMap<object, StoredSession>();
  readonly #saves: KeyBatcher<Save, Saved>;

  constructor(options: QuorateSessionStoreOptions) {
    super();
    storeOptions.check('QuorateSessionStore', options, arguments[1]);
    const { client, prefix = 'sessions/', ttl } = options;
    this.#space = new KeySpace(client, prefix);
    this.#saves = new KeyBatcher({
      commit: async (saves, previous) => this.#saveAll(saves, previous?.written ?? null),
      // A cluster may answer reads while its writes hang.
      probe: async ({ item }) => this.#space.writeNothing(item.sid),
      timeoutMs: () => client.defaultTimeoutMs,
    });
    this.#ttlMs = (ttl ?? 24 * 60 * 60) * 1_000;
    // No error, because an application whose cookies all have a `maxAge` works with any value.
    if (!(this.#ttlMs > 0 && this.#ttlMs < Infinity)) {
      process.emitWarning(
        `QuorateSessionStore cannot keep sessions without cookie.maxAge: ttl must be a positive number of seconds, got ${inspect(ttl)}`,
      );
    }
  }

  override get(sid: string, callback: Callback<SessionData | null>): void {
    settle(this.#get(sid), callback);
  }

  /** Writes nothing if `data` was read or written as this session before, and the session has ended since. */
  override set(sid: string, data: SessionData, callback?: Callback): void {
    settle(this.#set(sid, data), callback);
  }

  /**
   * For @fastify/session: writes only while the stored session has this generation, and fails with `ENOENT` otherwise.
   * Concurrent calls for one session share a write. If 50,000 are waiting already, it fails with `client-overloaded`.
   */
  compareAndSet(sid: string, generation: string, data: SessionData, callback?: Callback): void {
    settle(this.#compareAndSet(sid, generation, data), callback);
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
    const stored = this.#stored.get(data);
    // Most requests do not write their date, so that of a session in use can be in the past.
    if (stored !== undefined && maxAgeOf(data) > 0 && expiryOf(data) <= Date.now()) {
      data.cookie.expires = new Date(Date.now() + maxAgeOf(data));
    }
    const created = super.createSession(request, data);
    if (stored !== undefined) this.#stored.set(created, stored);
    return created;
  }

  async #get(sid: string): Promise<SessionData | null> {
    const stored = await this.#read(sid);
    return stored === null ? null : this.#toData(stored);
  }

  #toData(stored: StoredSession): SessionData {
    const data = parse(stored);
    this.#stored.set(data, stored);
    return data;
  }

  /** What `data` was read from or written to, unless that is another session. */
  #known(sid: string, data: SessionData): StoredSession | null {
    const stored = this.#stored.get(data);
    return stored?.sid === sid ? stored : null;
  }

  async #set(sid: string, data: SessionData): Promise<void> {
    const known = this.#known(sid, data);
    const ttlMs = this.#ttlOf(data, known);
    if (ttlMs <= 0) return this.#destroy(sid);
    const item = toItem(sid, JSON.stringify(data), ttlMs);
    if (known !== null) {
      const revision = await this.#space.putIf(known.createRevision, item, 'createRevision');
      if (revision !== null) this.#stored.set(data, { ...known, ...item, revision });
      return;
    }
    this.#stored.set(data, { ...item, ...(await this.#space.putWithRevisions(item)) });
  }

  async #compareAndSet(sid: string, generation: string, data: SessionData): Promise<void> {
    const item = toItem(sid, JSON.stringify(data), Math.max(1, this.#ttlOf(data, null)));
    if ((await this.#saves.add(sid, { generation, item })).isAccepted) return;
    throw Object.assign(new Error('the session has ended or was regenerated'), { code: 'ENOENT' });
  }

  /**
   * Accepts each save that finds its generation. Each replaces the whole session, so only one is written. `earlier` is
   * the write that was under way when these saves arrived.
   */
  async #saveAll(saves: readonly Save[], earlier: Written | null): Promise<Saved[]> {
    const first = saves[0] as Save;
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const stored = await this.#read(first.item.sid);
      if (stored === null) return saves.map(() => ({ isAccepted: false, written: null }));
      let current = generationOf(stored);
      const areAccepted = saves.map(({ generation, item }) => {
        if (generation !== current) return false;
        current = generationOf(item);
        return true;
      });
      // Most saves meet no other, and need not pay for the comparison of contents.
      if (saves.length === 1 && areAccepted[0] && earlier === null && attempt === 1) {
        const revision = await this.#space.putIf(stored.revision, first.item);
        if (revision === null) continue;
        return [{ isAccepted: true, written: { revision, items: [first.item] } }];
      }
      const items = saves.filter((_, index) => areAccepted[index]).map((save) => save.item);
      const own = new Map(items.map((each) => [contentOf(parse(each)), each]));
      // The last save wins, unless it repeats a concurrent one: Fastify also saves a session that a request has not
      // changed. The stored session counts as a concurrent save if it was written while these saves waited.
      const storedContent = contentOf(parse(stored));
      const earlierItems = earlier?.revision === stored.revision ? earlier.items : [];
      const concurrent = new Set(earlierItems.map((each) => contentOf(parse(each))));
      if (attempt > 1) concurrent.add(storedContent);
      const content = [...own.keys()].findLast((each) => !concurrent.has(each)) ?? storedContent;
      const item = own.get(content);
      if (item === undefined) return areAccepted.map((isAccepted) => ({ isAccepted, written: null }));
      // The parallel requests of a page all prolong its session. One write is enough.
      const isStored = attempt > 1 && isSameSave(parse(stored), parse(item));
      const revision = isStored ? stored.revision : await this.#space.putIf(stored.revision, item);
      if (revision === null) continue;
      const written = { revision, items: content === storedContent ? [item] : [...own.values()] };
      return areAccepted.map((isAccepted) => ({ isAccepted, written }));
    }
    throw new QuorateError(
      'conflict',
      `other requests changed the session during ${attemptsMax} attempts to save it`,
    );
  }

  async #touch(sid: string, data: SessionData): Promise<void> {
    const known = this.#known(sid, data);
    const ttlMs = this.#ttlOf(data, known);
    if (ttlMs <= 0) return this.#destroy(sid);
    const stored = known ?? (await this.#read(sid));
    if (stored === null || (await this.#prolong(stored, data, ttlMs))) return;
    // Another request has written or destroyed the session since this one read it.
    const current = await this.#read(sid);
    if (current?.createRevision !== stored.createRevision) return;
    if (haveSameCookie(parse(current), parse(stored))) await this.#prolong(current, data, ttlMs);
  }

  /** Returns false if the store no longer has `stored`. */
  async #prolong(stored: StoredSession, data: SessionData, ttlMs: number): Promise<boolean> {
    const written = parse(stored);
    const leftMs = stored.endMs - Date.now();
    const isLongEnough = leftMs >= ttlMs && leftMs <= ttlMs * (1 + 2 * reserve);
    if (isLongEnough && haveSameCookie(written, data)) return true;
    const item = toItem(stored.sid, JSON.stringify({ ...written, cookie: data.cookie }), ttlMs);
    const revision = await this.#space.putIf(stored.revision, item);
    if (revision !== null) this.#stored.set(data, { ...stored, ...item, revision });
    return revision !== null;
  }

  async #destroy(sid: string): Promise<void> {
    await this.#space.delete(sid);
  }

  async #all(): Promise<Record<string, SessionData>> {
    const sessions: [string, SessionData][] = [];
    for await (const entry of this.#space.entries()) {
      const stored = toStored(this.#space.nameOf(entry), entry);
      if (stored !== null) sessions.push([stored.sid, this.#toData(stored)]);
    }
    return Object.fromEntries(sessions);
  }

  async #read(sid: string): Promise<StoredSession | null> {
    const entry = await this.#space.get(sid);
    return entry === null ? null : toStored(sid, entry);
  }

  /** How long the session may be idle, in milliseconds. Not positive if it is over. */
  #ttlOf(data: SessionData, known: StoredSession | null): number {
    const expiryMs = expiryOf(data);
    if (Number.isNaN(expiryMs)) return this.#ttlMs;
    // A date that comes from the store is that of an earlier request.
    const isFromStore = known !== null && maxAgeOf(data) > 0 && expiryMs === expiryOf(parse(known));
    return isFromStore ? maxAgeOf(data) : expiryMs - Date.now();
  }
}

/** @fastify/session keeps the id of a session that it regenerates, and changes this. */
function generationOf({ sid, text }: Pick<StoredSession, 'sid' | 'text'>): string {
  const data = JSON.parse(text) as { __fastifySessionMetadata?: { generation?: string } };
  return data.__fastifySessionMetadata?.generation ?? sid;
}

/** Whether two sessions differ only in their dates, by less than a second. */
function isSameSave(one: SessionData, other: SessionData): boolean {
  const isSameDate = Math.abs((expiryOf(one) || 0) - (expiryOf(other) || 0)) < 1_000;
  const hasSameData = isDeepStrictEqual({ ...one, cookie: null }, { ...other, cookie: null });
  return isSameDate && hasSameData && haveSameCookie(one, other);
}

/** A text that is equal for saves of the same session that differ only in their cookies' dates. */
function contentOf(data: SessionData): string {
  return JSON.stringify([{ ...data, cookie: attributesOf(data) }, Math.round(maxAgeOf(data) / 1_000)]);
}

function parse({ text }: Pick<StoredSession, 'text'>): SessionData {
  return JSON.parse(text) as SessionData;
}

/** In milliseconds since 1970. NaN if the cookie lasts as long as the browser runs: its date is null or false then. */
function expiryOf({ cookie }: SessionData): number {
  return new Date(cookie?.expires || Number.NaN).getTime();
}

/** Whether the cookies differ only in their dates. */
function haveSameCookie(one: SessionData, other: SessionData): boolean {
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
function maxAgeOf({ cookie }: SessionData): number {
  return cookie?.originalMaxAge || 0;
}

/** A value in the store is the end of the session in milliseconds since 1970, a space, and the session as JSON. */
function toItem(
  sid: string,
  text: string,
  ttlMs: number,
): Item & Omit<StoredSession, 'revision' | 'createRevision'> & { readonly ttlMs: number } {
  const lifeMs = Math.ceil(ttlMs * (1 + reserve));
  const endMs = Date.now() + lifeMs;
  return { sid, name: sid, value: `${endMs} ${text}`, ttlMs: lifeMs, endMs, text };
}

/** Null if the session is over: its lease removes it up to some seconds later. */
function toStored(sid: string, entry: KeyValue): StoredSession | null {
  const value = entry.text();
  const space = value.indexOf(' ');
  const endMs = Number(value.slice(0, space));
  const { modRevision: revision, createRevision } = entry;
  return endMs <= Date.now() ? null : { sid, endMs, text: value.slice(space + 1), revision, createRevision };
}

function settle<Result>(result: Promise<Result>, callback: Callback<Result> = warnOfFailure): void {
  callbackify(async () => result)(callback);
}

function warnOfFailure(error: unknown): void {
  const failure = error as Partial<QuorateError> | null;
  // As text, because `emitWarning` refuses the errors of another realm.
  if (failure) process.emitWarning(String(failure.message), failure.name, failure.code);
}
