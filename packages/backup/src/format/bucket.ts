import { carryAdvice, type Wording } from '@quorate/text';

/**
 * Where backups are kept: objects that are written once and never changed.
 *
 * A name is relative to the bucket's URL, and has parts that `/` separates: see `isObjectName`. Every method fails with a
 * `BucketError`, or with the reason of its signal once that is aborted. Retries and time limits are bounded, so every call ends.
 */
export interface Bucket {
  /** The URL for messages. It holds no secret. */
  readonly url: string;
  /**
   * Writes an object unless its name is taken. Nobody sees a part of it, and it is durable on return. Of several calls for one
   * name, also in different processes, at most one creates it.
   *
   * After a failure or an abort the object may exist, or appear later, so a retry may be answered with `exists`. If `content`
   * throws, nothing is written and its error is passed on. `content` may be left unfinished, and must not change a piece that it
   * has handed over. A bucket that buffers the content calls `progressed`, which must not throw, while it sends the buffer.
   */
  create(
    name: string,
    content: ObjectContent,
    signal?: AbortSignal,
    progressed?: () => void,
  ): Promise<CreateOutcome>;
  /** The bytes of an object, in pieces of any size. It fails with `missing` if there is none. */
  read(name: string, signal?: AbortSignal): AsyncIterable<Uint8Array>;
  /** The objects whose names begin with `prefix`, in the order of their names' UTF-8 bytes. */
  list(prefix: string, options?: ListOptions, signal?: AbortSignal): AsyncIterable<ListedObject>;
  /** Removes an object. One that does not exist is no error. */
  remove(name: string, signal?: AbortSignal): Promise<void>;
}

export type ObjectContent = Uint8Array | AsyncIterable<Uint8Array>;

export type CreateOutcome = 'created' | 'exists';

export interface ListOptions {
  /** Lists only the names that come after this one. */
  readonly after?: string | undefined;
  /** Lists one level: all names with a further `/` after the prefix appear once, cut after that `/`, with a size of 0. */
  readonly folders?: boolean | undefined;
}

export interface ListedObject {
  /** The whole name, with the prefix. */
  readonly name: string;
  readonly sizeBytes: number;
}

/**
 * - `missing`: there is no such object.
 * - `denied`: retries will not help until somebody changes something, such as wrong credentials, an unknown bucket or an untrusted CA.
 * - `full`: there is no room for the object.
 * - `unavailable`: the bucket did not answer, or failed. A later retry may succeed.
 */
export type BucketErrorCode = 'missing' | 'denied' | 'full' | 'unavailable';

/** The message says what was wrong and what to do, and holds no secret. */
export class BucketError extends Error {
  override readonly name = 'BucketError';
  readonly code: BucketErrorCode;

  constructor(code: BucketErrorCode, message: Wording, options?: ErrorOptions) {
    super(String(message), options);
    carryAdvice(this, message);
    this.code = code;
  }
}

/** No part of a name is empty, begins with a dot or has a backslash, so that no name leads out of a folder. */
export function isObjectName(name: string): boolean {
  return name.split('/').every((part) => part !== '' && !part.startsWith('.') && !part.includes('\\'));
}

export function assertObjectName(name: string): void {
  if (!isObjectName(name)) throw new RangeError(`${JSON.stringify(name)} is not the name of an object`);
}

/** The order of a listing. */
export function compareNames(left: string, right: string): number {
  let index = 0;
  while (index < left.length && left[index] === right[index]) index++;
  // UTF-8 sorts as the code points do, and UTF-16 does not.
  return (left.codePointAt(index) ?? -1) - (right.codePointAt(index) ?? -1);
}
