import { randomUUID } from 'node:crypto';
import { isBytes } from '@quorate/protocol/realms';
import type { Clock, Random } from './clock.ts';
import {
  assertObjectName,
  type Bucket,
  BucketError,
  compareNames,
  type CreateOutcome,
  isObjectName,
  type ListedObject,
  type ListOptions,
  type ObjectContent,
} from '../format/bucket.ts';
import { S3Client, type S3Request, s3Limits } from './s3-client.ts';
import { S3Refused } from './s3-errors.ts';
import type { S3Settings } from './s3-settings.ts';
import { elementsOf, escapeXml, textOf } from './s3-xml.ts';

export interface S3Sizes {
  /** S3 demands at least 5 MiB of all parts but the last, and some providers that they are equal. */
  readonly partBytes: number;
  readonly partsMax: number;
  readonly pageNames: number;
}

/** An object has at most 78 GiB. An upload holds at most four parts in memory. */
export const s3Sizes: S3Sizes = { partBytes: 8 * 1024 * 1024, partsMax: 10_000, pageNames: 1000 };

/** Marks an object with the call that wrote it, so that a retry after a lost answer knows its own. */
const writerHeader = 'x-amz-meta-quorate-writer';
const listRequest = { action: 'list', method: 'GET', key: '', root: 'ListBucketResult' } as const;
const completionSilenceMaxMs = 120_000;
/** An abort also runs while a member stops, so it gets one short attempt. */
const abortSilenceMaxMs = 5000;

/** How servers without `If-None-Match` refuse it, besides with 501. */
const unsupportedCodes =
  /NotImplemented|NotSupported|Unsupported|Invalid(?:Argument|Request|Header)|BadRequest/;

type Write = Pick<S3Request, 'key' | 'signal' | 'progressed'> & { readonly writer: string };
type Commit = Omit<S3Request, 'action' | 'key' | 'signal'>;

/**
 * A bucket on an S3 server. `If-None-Match` makes a write atomic. Some servers ignore that header or refuse it, so each write
 * also looks for the object first. There, only two writes of one name that overlap can both succeed.
 */
export class S3Bucket implements Bucket {
  readonly url: string;
  readonly #prefix: string;
  readonly #client: S3Client;
  readonly #sizes: S3Sizes;
  #hasConditions = true;
  /** The refusal that a listing has shown to mean a missing object on this server. */
  #missingAnswer: string | null = null;

  constructor(settings: S3Settings, clock: Clock, random: Random, sizes = s3Sizes) {
    this.url = settings.url;
    this.#prefix = settings.prefix;
    this.#client = new S3Client(settings, clock, random);
    this.#sizes = sizes;
  }

  async create(
    name: string,
    content: ObjectContent,
    signal?: AbortSignal,
    progressed?: () => void,
  ): Promise<CreateOutcome> {
    const write = { key: this.#keyOf(name), writer: randomUUID(), signal, progressed };
    // This also finds a missing bucket, which some servers would create for a write.
    if ((await this.#find(write)) !== null) return 'exists';
    const parts = partsOf(content, this.#sizes.partBytes, signal);
    try {
      const first = (await parts.next()).value ?? new Uint8Array();
      if (first.length === this.#sizes.partBytes) return await this.#upload(write, first, parts);
      // A stream may have taken long.
      if (!isBytes(content) && (await this.#find(write)) !== null) return 'exists';
      return await this.#commit(write, {
        method: 'PUT',
        headers: { [writerHeader]: write.writer },
        body: first,
      });
    } finally {
      await parts.return(undefined);
    }
  }

  /** A download that breaks goes on where it was, if the object is still the same. */
  async *read(name: string, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    const request = { action: 'read', method: 'GET', key: this.#keyOf(name), signal } as const;
    let offset = 0;
    let etag: string | undefined;
    for (let failures = 1; ; failures++) {
      const response = await this.#client
        .open(offset === 0 ? request : { ...request, headers: { range: `bytes=${offset}-` } })
        .catch(async (error: unknown) => {
          if (!isAmbiguous(error) || (await this.#isListed(request))) throw error;
          throw new BucketError('missing', `${this.url}/${name} does not exist`);
        });
      const isContinuation =
        offset === 0 ||
        (response.headers.etag === etag &&
          response.headers['content-range']?.startsWith(`bytes ${offset}-`) === true);
      etag = response.headers.etag;
      try {
        for await (const piece of response.body) {
          if (!isContinuation) break;
          offset += piece.length;
          failures = 1;
          yield piece;
        }
      } catch (error) {
        if (error instanceof BucketError && isContinuation && failures < s3Limits.attemptsMax) continue;
        throw error;
      }
      if (isContinuation) return;
      throw this.#client.error(request, 'the download broke, and the server cannot continue it; try again');
    }
  }

  async *list(prefix: string, options: ListOptions = {}, signal?: AbortSignal): AsyncIterable<ListedObject> {
    const after = options.after ?? '';
    const query = {
      'list-type': '2',
      'max-keys': String(this.#sizes.pageNames),
      // SeaweedFS loses names between pages if the prefix ends within a name, so this asks for the whole folder.
      prefix: this.#prefix + prefix.slice(0, prefix.lastIndexOf('/') + 1),
      ...(options.folders === true ? { delimiter: '/' } : {}),
    };
    let position: Record<string, string> = after === '' ? {} : { 'start-after': this.#prefix + after };
    for (const tokens = new Set<string>(); ; ) {
      const request = { ...listRequest, signal };
      const { text } = await this.#client.call({ ...request, query: { ...query, ...position } });
      const page = pageOf(text);
      for (const { name: key, sizeBytes } of page) {
        const name = key.slice(this.#prefix.length);
        if (
          key.startsWith(this.#prefix + prefix) &&
          isListed(name, prefix, options) &&
          compareNames(name, after) > 0
        ) {
          yield { name, sizeBytes };
        }
      }
      if (textOf(text, 'IsTruncated') !== 'true') return;
      const continuation = textOf(text, 'NextContinuationToken');
      // A server without ListObjectsV2 answers in the first version, which continues at a marker.
      const token = continuation ?? textOf(text, 'NextMarker') ?? page.at(-1)?.name ?? '';
      if (token === '' || tokens.has(token)) {
        throw this.#client.error(
          request,
          'the server does not continue the listing; it must support ListObjectsV2',
        );
      }
      tokens.add(token);
      position =
        continuation === undefined
          ? { marker: token, 'start-after': token }
          : { 'continuation-token': token };
    }
  }

  async remove(name: string, signal?: AbortSignal): Promise<void> {
    try {
      await this.#client.call({ action: 'remove', method: 'DELETE', key: this.#keyOf(name), signal });
    } catch (error) {
      if (error instanceof BucketError && error.code === 'missing') return;
      if (!isAmbiguous(error) || (await this.#isListed({ key: this.#keyOf(name), signal }))) throw error;
    }
  }

  #keyOf(name: string): string {
    assertObjectName(name);
    return this.#prefix + name;
  }

  /** Who has written the object, or null if there is none. It asks for one byte, because a refusal of HEAD gives no reason. */
  async #find({ key, writer, signal }: Write): Promise<CreateOutcome | null> {
    try {
      const headers = { range: 'bytes=0-0' };
      const response = await this.#client.open({ action: 'write', method: 'GET', key, headers, signal });
      for await (const _ of response.body) if (response.status !== 206) break;
      return response.headers[writerHeader] === writer ? 'created' : 'exists';
    } catch (error) {
      if (!(error instanceof S3Refused)) throw error;
      if (error.code === 'missing') return null;
      // An empty object has no first byte.
      if (error.status === 416) return (await this.#isListed({ key, signal })) ? 'exists' : null;
      if (!isAmbiguous(error)) throw error;
      // A listing costs as much as a write, so one is enough until a write meets an object.
      const answer = `${error.status} ${error.s3Code}`;
      if (answer !== this.#missingAnswer && (await this.#isListed({ key, signal }))) throw error;
      this.#missingAnswer = answer;
      return null;
    }
  }

  async #isListed({ key, signal }: Pick<S3Request, 'key' | 'signal'>): Promise<boolean> {
    const query = { 'list-type': '2', prefix: key };
    const { text } = await this.#client.call({ ...listRequest, query, signal });
    return pageOf(text).some(({ name }) => name === key);
  }

  /** Sends the request that makes the object appear. A refusal counts as `exists` only if the object is found. */
  async #commit(
    write: Write,
    request: Commit,
    isConditional = this.#hasConditions,
    isRetry = false,
  ): Promise<CreateOutcome> {
    const headers = { ...request.headers, ...(isConditional ? { 'if-none-match': '*' } : {}) };
    try {
      await this.#client.call({ ...request, ...write, action: 'write', headers });
      if (!isConditional) this.#hasConditions = false;
      return 'created';
    } catch (error) {
      if (!(error instanceof S3Refused)) throw error;
      const isTaken = [304, 412].includes(error.status) || error.s3Code === 'PreconditionFailed';
      const isUnsupported = error.status === 501 || unsupportedCodes.test(error.s3Code);
      const mayBeTaken =
        error.status === 409 || ['ConditionalRequestConflict', 'NoSuchUpload'].includes(error.s3Code);
      if (!isTaken && !isUnsupported && !mayBeTaken) throw error;
      this.#missingAnswer = null;
      const outcome = await this.#find(write);
      if (outcome !== null) return outcome;
      if (!isConditional || mayBeTaken) throw error;
      // The object may just have been removed. After a second refusal, the server fails every condition.
      return this.#commit(write, request, isTaken && !isRetry, true);
    }
  }

  async #upload(
    write: Write,
    first: Uint8Array,
    rest: AsyncGenerator<Uint8Array, undefined>,
  ): Promise<CreateOutcome> {
    const target = { ...write, action: 'write' };
    const begin = {
      ...target,
      method: 'POST',
      query: { uploads: '' },
      root: 'InitiateMultipartUploadResult',
    } as const;
    const { text } = await this.#client.call({ ...begin, headers: { [writerHeader]: write.writer } });
    const uploadId = textOf(text, 'UploadId');
    if (uploadId === undefined) throw this.#client.error(begin, 'the server has given the upload no id');
    let outcome: CreateOutcome | null = null;
    try {
      const parts: string[] = [];
      for (let body: Uint8Array | undefined = first; body !== undefined; body = (await rest.next()).value) {
        if (parts.length === this.#sizes.partsMax) {
          const maxBytes = this.#sizes.partsMax * this.#sizes.partBytes;
          throw new BucketError(
            'full',
            `cannot write to ${this.url}: an object has at most ${maxBytes} bytes`,
          );
        }
        const partNumber = String(parts.length + 1);
        const { headers } = await this.#client.call({
          ...target,
          method: 'PUT',
          query: { partNumber, uploadId },
          body,
        });
        parts.push(
          `<Part><PartNumber>${partNumber}</PartNumber><ETag>${escapeXml(headers.etag ?? '')}</ETag></Part>`,
        );
      }
      outcome =
        (await this.#find(write)) ??
        (await this.#commit(write, {
          method: 'POST',
          query: { uploadId },
          headers: { 'content-type': 'application/xml' },
          body: Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`),
          root: 'CompleteMultipartUploadResult',
          silenceMaxMs: completionSilenceMaxMs,
        }));
      return outcome;
    } finally {
      if (outcome !== 'created') await this.#abort(write.key, uploadId);
    }
  }

  /** Frees the parts. If that fails, the caller needs the first error, and the parts are left to the bucket's lifecycle rule. */
  async #abort(key: string, uploadId: string): Promise<void> {
    const limits = { attemptsMax: 1, silenceMaxMs: abortSilenceMaxMs, signal: undefined };
    try {
      await this.#client.call({
        action: 'abort the upload of',
        method: 'DELETE',
        key,
        query: { uploadId },
        ...limits,
      });
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
    }
  }
}

/** Whether a refusal may mean a missing object. S3 answers 403 for one if the right to list is limited to a prefix. */
function isAmbiguous(error: unknown): boolean {
  return (
    error instanceof S3Refused &&
    [403, 404].includes(error.status) &&
    ['', 'AccessDenied', 'Forbidden', 'NotFound', 'NoSuchObject'].includes(error.s3Code)
  );
}

/** Names are not asked for URL-encoded: servers disagree on what `+` means then, and XML's escapes are enough for `textOf`. */
function pageOf(xml: string): ListedObject[] {
  const objects = elementsOf(xml, 'Contents').map((object) => ({
    name: textOf(object, 'Key') ?? '',
    sizeBytes: Number(textOf(object, 'Size')),
  }));
  const folders = elementsOf(xml, 'CommonPrefixes').map((folder) => ({
    name: textOf(folder, 'Prefix') ?? '',
    sizeBytes: 0,
  }));
  return [...objects, ...folders].toSorted((left, right) => compareNames(left.name, right.name));
}

/** Other programs leave keys that are no objects of ours, such as the empty `folder/` of a web console. */
function isListed(name: string, prefix: string, { folders }: ListOptions): boolean {
  return isObjectName(folders === true && name !== prefix ? name.replace(/\/$/, '') : name);
}

/** Cuts content into parts of `partBytes`. The last is shorter or missing, but not empty. */
async function* partsOf(
  content: ObjectContent,
  partBytes: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, undefined> {
  let pieces: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const piece of isBytes(content) ? [content] : content) {
    signal?.throwIfAborted();
    for (let offset = 0; offset < piece.length; ) {
      const slice = piece.subarray(offset, offset + partBytes - sizeBytes);
      pieces.push(slice);
      offset += slice.length;
      sizeBytes += slice.length;
      if (sizeBytes < partBytes) continue;
      const part = Buffer.concat(pieces);
      [pieces, sizeBytes] = [[], 0];
      yield part;
    }
  }
  if (sizeBytes > 0) yield Buffer.concat(pieces);
}
