/** An HTTP request whose body has arrived. Header names are in lower case. */
export type PlainMessage = {
  readonly method: string;
  /** The path and the query, as they were sent. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Uint8Array;
};

/** An HTTP response. It has a `body`, or `events`, or neither. */
export type PlainAnswer = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | number>>;
  /** A front leaves it out for HEAD. */
  readonly body?: Uint8Array;
  /**
   * Server-sent events in UTF-8, in small pieces. A front takes the next piece only when the previous piece has been
   * sent. The front must iterate at least once. The stream ends when the call's signal is aborted. Other streams share
   * the bytes of the pieces.
   */
  readonly events?: AsyncIterable<Uint8Array>;
};

/** The console has the same origin, so a browser must never treat a stored value as a page, a script or a style. */
export const guardHeaders = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': "sandbox; default-src 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
};

export function headerOf({ headers }: Pick<PlainMessage, 'headers'>, name: string): string | undefined {
  const value = headers[name];
  return typeof value === 'object' ? value.join(', ') : value;
}

/** `revision` is the ETag. */
export function answerWith(
  status: number,
  revision?: number,
  content?: { readonly type: string; readonly bytes: Uint8Array },
): PlainAnswer {
  const headers: Record<string, string | number> = { ...guardHeaders };
  if (revision !== undefined) headers['etag'] = `"${revision}"`;
  if (content === undefined) return { status, headers };
  headers['content-type'] = content.type;
  headers['content-length'] = content.bytes.length;
  return { status, headers, body: content.bytes };
}

export function jsonAnswer(status: number, json: string): PlainAnswer {
  return answerWith(status, undefined, { type: 'application/json', bytes: Buffer.from(`${json}\n`) });
}
