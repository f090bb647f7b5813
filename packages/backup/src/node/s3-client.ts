import { createHash, getFips } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import type { Clock, Random } from './clock.ts';
import { AwsV4Signer } from 'aws4fetch';
import { advice, flag, type Wording } from '@quorate/text';
import { BucketError } from '../format/bucket.ts';
import { isS3Region } from './bucket-url.ts';
import { HttpExchange, type HttpResponse, timedOut } from './http-exchange.ts';
import { connectionError, S3Refused } from './s3-errors.ts';
import type { S3Keys } from './s3-keys.ts';
import { requestUrl, type S3Settings } from './s3-settings.ts';
import { isDocument, textOf } from './s3-xml.ts';

export interface S3Request {
  /** For messages: `cannot ACTION`. */
  readonly action: string;
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** Empty for the bucket. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The root element of a successful answer, if it must have one. */
  readonly root?: string;
  readonly silenceMaxMs?: number;
  readonly attemptsMax?: number;
  readonly signal: AbortSignal | undefined;
  readonly progressed?: (() => void) | undefined;
}

export const s3Limits = {
  attemptsMax: 4,
  /** The pause before the first retry is up to this long. It doubles with each further one. */
  pauseMs: 250,
  silenceMaxMs: 15_000,
  /** For an answer that is not an object. A page of 1,000 names of 1,024 bytes fits, also if they are escaped. */
  answerMaxBytes: 8 * 1024 * 1024,
  /** A server that sends only white space, as S3 does while it joins parts, is given up after this time. */
  answerMaxMs: 10 * 60 * 1000,
};

/** Providers accept clocks that are 5 to 15 minutes off. */
const skewMaxMs = 4 * 60 * 1000;
const hashSliceBytes = 512 * 1024;

/** Signs, sends and retries requests. It learns the bucket's region and the server's time from refusals. */
export class S3Client {
  readonly #settings: S3Settings;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #exchange: HttpExchange;
  #region: string;
  #skewMs = 0;

  constructor(settings: S3Settings, clock: Clock, random: Random) {
    this.#settings = settings;
    this.#clock = clock;
    this.#random = random;
    this.#exchange = new HttpExchange(clock, settings);
    this.#region = settings.region;
  }

  /** Returns a successful answer with its text. S3 can report an error in the body of an answer with status 200. */
  call(request: S3Request): Promise<{ headers: HttpResponse['headers']; text: string }> {
    return this.#retried(request, async (response, keys) => {
      const text = await this.#readText(response);
      if (isDocument(text, 'Error')) throw this.#refused(request, response, text, keys);
      if (request.root !== undefined && !isDocument(text, request.root)) {
        throw this.error(
          request,
          advice`the answer is cut off or is not S3's; check ${flag('backup-s3-endpoint')}`,
        );
      }
      return { headers: response.headers, text };
    });
  }

  /** Returns a successful answer, whose body the caller must read. */
  open(request: S3Request): Promise<HttpResponse> {
    return this.#retried(request, async (response) => ({
      ...response,
      body: this.#explained(request, response.body),
    }));
  }

  /** The error for an answer that makes no sense. */
  error(request: S3Request, reason: Wording): BucketError {
    return new BucketError('unavailable', advice`${this.#failure(request)}: ${reason}`);
  }

  async *#explained(request: S3Request, body: HttpResponse['body']): HttpResponse['body'] {
    try {
      yield* body;
    } catch (error) {
      request.signal?.throwIfAborted();
      throw connectionError(this.#failure(request), error);
    }
  }

  async #retried<T>(
    request: S3Request,
    take: (response: HttpResponse, keys: S3Keys) => Promise<T>,
  ): Promise<T> {
    const { keySource } = this.#settings;
    const digests = await digestHeaders(request);
    for (let attempt = 1; ; attempt++) {
      const signing = { region: this.#region, skewMs: this.#skewMs };
      let hasOtherKeys = false;
      try {
        const keys = await keySource.current(request.signal);
        const response = await this.#send(request, digests, keys);
        if (isSuccess(request, response)) return await take(response, keys);
        const text = await this.#readText(response);
        this.#learn(response, text);
        const refused = this.#refused(request, response, text, keys);
        hasOtherKeys =
          [400, 401, 403].includes(response.status) && (await keySource.replace(keys, refused.s3Code));
        throw refused;
      } catch (cause) {
        request.signal?.throwIfAborted();
        const error = connectionError(this.#failure(request), cause);
        if (!(error instanceof BucketError) || attempt >= (request.attemptsMax ?? s3Limits.attemptsMax))
          throw error;
        const hasLearned = hasOtherKeys || signing.region !== this.#region || signing.skewMs !== this.#skewMs;
        if (hasLearned) continue;
        if (error.code !== 'unavailable' || needsNewUpload(request, error)) throw error;
        await this.#pause(attempt, request.signal);
      }
    }
  }

  async #send(
    request: S3Request,
    digests: Readonly<Record<string, string>>,
    keys: S3Keys,
  ): Promise<HttpResponse> {
    const { method, signal, body = new Uint8Array(), silenceMaxMs = s3Limits.silenceMaxMs } = request;
    const url = requestUrl(this.#settings, this.#region, request.key, request.query);
    const signed = await new AwsV4Signer({
      ...keys,
      method,
      url: url.href,
      headers: { ...request.headers, ...digests },
      service: 's3',
      region: this.#region,
      datetime: new Date(this.#clock.wallMs() + this.#skewMs).toISOString().replaceAll(/[:-]|\.\d{3}/g, ''),
    }).sign();
    const headers = Object.fromEntries(signed.headers);
    return this.#exchange.send({
      method,
      url,
      headers,
      body,
      silenceMaxMs,
      signal,
      progressed: request.progressed,
    });
  }

  /** Only the name of a region is taken from a redirect. The keys go to no host that an answer names. */
  #learn({ status, headers }: HttpResponse, text: string): void {
    if (![301, 307, 400, 401, 403].includes(status)) return;
    const region = headers['x-amz-bucket-region'] ?? textOf(text, 'Region');
    if (typeof region === 'string' && isS3Region(region)) this.#region = region;
    const skewMs = Date.parse(headers.date ?? '') - this.#clock.wallMs();
    if (Math.abs(skewMs - this.#skewMs) > skewMaxMs) this.#skewMs = skewMs;
  }

  async #readText({ body }: HttpResponse): Promise<string> {
    const deadlineMs = this.#clock.monotonicMs() + s3Limits.answerMaxMs;
    const pieces: Uint8Array[] = [];
    let sizeBytes = 0;
    for await (const piece of body) {
      sizeBytes += piece.length;
      if (sizeBytes > s3Limits.answerMaxBytes || this.#clock.monotonicMs() > deadlineMs) {
        throw timedOut('its answer does not end');
      }
      pieces.push(piece);
    }
    return Buffer.concat(pieces).toString();
  }

  #refused(request: S3Request, { status }: HttpResponse, text: string, keys: S3Keys): S3Refused {
    const refusal = { status, code: textOf(text, 'Code') ?? '', message: textOf(text, 'Message') ?? '' };
    return new S3Refused(this.#failure(request), refusal, this.#settings, keys);
  }

  #failure({ action, key }: S3Request): string {
    const { url, bucket } = this.#settings;
    const server = requestUrl(this.#settings, this.#region, '');
    const proxy = this.#settings.proxyFor(server);
    const way = proxy === null ? server.origin : `${server.origin} through the proxy ${proxy.origin}`;
    return `cannot ${action} ${key === '' ? url : `s3://${bucket}/${key}`} at ${way}`;
  }

  async #pause(attempt: number, signal: AbortSignal | undefined): Promise<void> {
    const halfMs = (s3Limits.pauseMs * 2 ** (attempt - 1)) / 2;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        timer.cancel();
        signal?.removeEventListener('abort', end);
        resolve();
      };
      const timer = this.#clock.setTimer(halfMs + this.#random.integer(halfMs), end);
      signal?.addEventListener('abort', end);
    });
    signal?.throwIfAborted();
  }
}

/** A proxy's login page, or a web console on the wrong port, answers everything with 200. That is no stored object. */
function isSuccess({ method, root }: S3Request, { status, headers }: HttpResponse): boolean {
  const isPage = headers['content-type']?.startsWith('text/html') === true && headers.etag === undefined;
  return status >= 200 && status < 300 && !(isPage && root === undefined && method !== 'DELETE');
}

/** After a conflict S3 wants a multipart upload to begin again. A single PUT may be retried. */
function needsNewUpload({ query }: S3Request, error: BucketError): boolean {
  if (!(error instanceof S3Refused) || query?.['uploadId'] === undefined) return false;
  return error.s3Code === 'NoSuchUpload' || error.s3Code === 'ConditionalRequestConflict';
}

/** The server checks the body against these. A bucket with Object Lock demands the MD5, which FIPS mode forbids. */
async function digestHeaders({
  method,
  body = new Uint8Array(),
}: S3Request): Promise<Record<string, string>> {
  const sha256 = createHash('sha256');
  const md5 = method === 'PUT' && getFips() === 0 ? createHash('md5') : null;
  for (let offset = 0; offset < body.length; offset += hashSliceBytes) {
    if (offset > 0) await setImmediate();
    const slice = body.subarray(offset, offset + hashSliceBytes);
    sha256.update(slice);
    md5?.update(slice);
  }
  const headers = { 'x-amz-content-sha256': sha256.digest('hex') };
  return md5 === null ? headers : { ...headers, 'content-md5': md5.digest('base64') };
}
