/** The keys of the queue begin with this name and a slash. */
export const lockName = 'locks/one';
/** Data among the keys of the queue, which must not count as a candidate. */
export const dataKey = `${lockName}/status`;
export const dataValue = 'data';
/** The guarded key. Its value has the writer's key in the queue, its token and a number that makes it unique. */
export const guardedKey = 'locks/guarded';

export function guardedValue(key: string, token: number, act: number): string {
  return `${key} ${token} ${act}`;
}

/** Parses a value of the guarded key. */
export function readGuarded(value: string): { readonly key: string; readonly token: number } {
  const [key = '', token = ''] = value.split(' ');
  return { key, token: Number(token) };
}

/** An answer that tells a client that it is the first in the queue. Times are true times in microseconds. */
export type LockTurn = {
  readonly client: string;
  /** The revision that created the client's key: its fencing token. */
  readonly token: number;
  /** The time of the request. */
  readonly askedUs: number;
  readonly toldUs: number;
};

/** The answer to a write of the guarded key. */
export type LockAct = {
  readonly client: string;
  readonly token: number;
  /** The written value, which is unique in the run. */
  readonly value: string;
  readonly isAccepted: boolean;
  /** The revision in the answer. */
  readonly revision: number;
};

/** A write that arrived at the resource outside of the store. */
export type OutsideAct = { readonly client: string; readonly token: number; readonly isAccepted: boolean };

/** A successful change of the holder's value, as by the leader of an election. */
export type Proclamation = {
  readonly client: string;
  readonly token: number;
  readonly value: string;
  /** The revision of the new value. */
  readonly revision: number;
  readonly toldUs: number;
};

/** The answer to the question who leads: the first key in the queue, and the revision of its value. */
export type LeaderSighting = Proclamation & { readonly askedUs: number };

/** A call of `lock(name, fn)` that resolved. `endedUs` is when its function returned. */
export type FinishedWork = { readonly client: string; readonly token: number; readonly endedUs: number };

/** How many writes in a row found the key of a waiter in the queue, after it had given up. */
export type Withdrawal = { readonly client: string; readonly key: string; timesFound: number };

/** What the clients of the lock were told. A client does not learn the revision of its proclamation. */
export type LockRecords = {
  readonly turns: LockTurn[];
  readonly acts: LockAct[];
  readonly proclamations: (Omit<Proclamation, 'revision'> & { readonly key: string })[];
  readonly sightings: LeaderSighting[];
  readonly finished: FinishedWork[];
  readonly withdrawals: Withdrawal[];
};
