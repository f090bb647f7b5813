import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, type TestContext, test } from 'node:test';
import { inspect } from 'node:util';
import type { BucketError } from '../format/bucket.ts';
import { listNames, readObject } from '../testing/bucket-contract.ts';
import { S3Bucket } from './s3-bucket.ts';
import { s3Limits } from './s3-client.ts';

/** What a real server does not do on demand. */
type Answer = (response: ServerResponse, requests: readonly IncomingMessage[], timeOut: () => void) => void;

const answer =
  (status: number, body = '', headers = {}): Answer =>
  (response) =>
    response.writeHead(status, headers).end(body);
const refusal = (status: number, code: string, more = ''): Answer =>
  answer(status, `<Error><Code>${code}</Code>${more}</Error>`);
const ok = answer(200, '', { etag: '"e"' });
const missing = refusal(404, 'NoSuchKey');
const broken: Answer = (response) => response.destroy();
const page = (body: string): Answer => answer(200, `<ListBucketResult>${body}</ListBucketResult>`);
const begun = answer(
  200,
  '<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>',
);
const completed = answer(200, ' <CompleteMultipartUploadResult></CompleteMultipartUploadResult>');
const own: Answer = (response, requests) => {
  const name = 'x-amz-meta-quorate-writer';
  response.writeHead(206, { [name]: requests[1]?.headers[name] }).end('a');
};
const untilCompletion = [missing, begun, ok, ok];
const [small, large] = [Buffer.from('a'), Buffer.from('abcdef')];
const keys = { accessKeyId: 'first', secretAccessKey: 'hunter2', sessionToken: 'hunter3' };

/** A server that gives these answers, all of which must be asked for. Pauses take no time, and parts have four bytes. */
async function scripted(context: TestContext, answers: Answer[], reloaded = keys) {
  const requests: IncomingMessage[] = [];
  const limits = new Set<() => void>();
  const server = createServer((request, response) => {
    const next = answers[requests.push(request) - 1] ?? refusal(400, 'Unexpected');
    request.resume().on('end', () => next(response, requests, () => [...limits].map((fire) => fire())));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => {
    server.close().closeAllConnections();
    assert.equal(requests.length, answers.length);
    assert.equal(limits.size, 0);
  });
  const setTimer = (delayMs: number, callback: () => void) => {
    if (delayMs < 5000) setImmediate(callback);
    else limits.add(callback);
    return { cancel: () => void limits.delete(callback) };
  };
  let current = keys;
  const settings = {
    ...{ url: 's3://b', bucket: 'b', prefix: '', region: 'us-east-1', addressing: 'path', ca: null },
    endpoint: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`),
    keySource: {
      name: 'the file',
      current: async () => current,
      replace: async (refused: object) => (current = reloaded) !== refused,
    },
    proxyFor: () => null,
    warnings: [],
  } as const;
  const clock = { wallMs: () => Date.now(), monotonicMs: () => 0, defer: setImmediate, setTimer };
  const sizes = { partBytes: 4, partsMax: 2, pageNames: 2 };
  return { requests, bucket: new S3Bucket(settings, clock, { integer: () => 0 }, sizes) };
}

describe('a bucket on an S3 server that fails', () => {
  const taken = refusal(412, 'PreconditionFailed');
  const conflict = refusal(409, 'ConditionalRequestConflict');
  const silent: Answer = (_response, _requests, timeOut) => timeOut();
  const writes: [string, Buffer, Answer[], string][] = [
    ['retries a write', small, [missing, refusal(503, 'SlowDown'), conflict, silent, ok], 'created'],
    ['knows its own object after a lost answer', small, [missing, broken, taken, own], 'created'],
    ['knows that of another writer', small, [missing, taken, ok], 'exists'],
    ['does not rely on If-None-Match alone', small, [ok], 'exists'],
    ['looks again before it completes an upload', large, [...untilCompletion, ok, ok], 'exists'],
    [
      'retries a completion whose 200 has an error or is cut off',
      large,
      [...untilCompletion, missing, refusal(200, 'InternalError'), answer(200, ' '), completed],
      'created',
    ],
    [
      'knows its own upload after a lost answer',
      large,
      [...untilCompletion, missing, broken, refusal(404, 'NoSuchUpload'), own],
      'created',
    ],
    ['aborts an upload that lost the race', large, [...untilCompletion, missing, taken, ok, ok], 'exists'],
    [
      'aborts an upload after a conflict',
      large,
      [...untilCompletion, missing, conflict, missing, ok],
      'unavailable',
    ],
    ['aborts an upload with too many parts', Buffer.alloc(9), [...untilCompletion, broken], 'full'],
    ['does not retry when the bucket is full', small, [missing, refusal(507, 'XMinioStorageFull')], 'full'],
    ['gives up', small, Array.from({ length: s3Limits.attemptsMax }, () => broken), 'unavailable'],
  ];
  for (const [title, content, answers, expected] of writes) {
    test(title, async (context) => {
      const { bucket, requests } = await scripted(context, answers);
      assert.equal(
        await bucket.create('a', content).catch((error: unknown) => (error as BucketError).code),
        expected,
      );
      for (const { method, url, headers } of requests) {
        const isCommit = ['PUT /b/a', 'POST /b/a?uploadId=u'].includes(`${method} ${url}`);
        assert.equal(headers['if-none-match'], isCommit ? '*' : undefined);
      }
      assert.equal(requests.at(-1)?.method === 'DELETE', content !== small && expected !== 'created');
    });
  }

  const dialects = {
    '501': [refusal(501, 'NotImplemented'), missing],
    '400': [refusal(400, 'NotImplemented'), missing],
    '412 for a missing object': [taken, missing, taken, missing],
  };
  for (const [title, answers] of Object.entries(dialects)) {
    test(`writes without If-None-Match if the server refuses it with ${title}`, async (context) => {
      const { bucket, requests } = await scripted(context, [missing, ...answers, ok, missing, ok]);
      for (const name of ['a', 'b']) {
        assert.equal(await bucket.create(name, small), 'created');
        assert.equal(requests.at(-1)?.headers['if-none-match'], undefined);
      }
    });
  }

  test('takes neither a 412 nor a web page for a stored object', async (context) => {
    const webPage = answer(200, '<html></html>', { 'content-type': 'text/html' });
    const { bucket } = await scripted(context, [
      missing,
      taken,
      missing,
      taken,
      missing,
      taken,
      missing,
      webPage,
    ]);
    await assert.rejects(bucket.create('a', small), /412/);
    await assert.rejects(bucket.create('a', small), /not S3's/);
  });

  test('asks the listing whether 403 means a missing object', async (context) => {
    const denied = refusal(403, 'AccessDenied');
    const listed = page('<Contents><Key>a</Key><Size>1</Size></Contents>');
    const { bucket } = await scripted(context, [
      denied,
      page(''),
      ok,
      denied,
      ok,
      denied,
      page(''),
      denied,
      listed,
    ]);
    for (const name of ['a', 'b']) assert.equal(await bucket.create(name, small), 'created');
    await assert.rejects(readObject(bucket, 'c'), { code: 'missing' });
    await assert.rejects(readObject(bucket, 'a'), { code: 'denied' });
  });

  test('continues a listing of the first version at its last name', async (context) => {
    const first = page('<Contents><Key>a</Key><Size>1</Size></Contents><IsTruncated>true</IsTruncated>');
    const { bucket, requests } = await scripted(context, [first, page('')]);
    assert.deepEqual(await listNames(bucket), ['a']);
    assert.match(requests[1]?.url ?? '', /&marker=a/);
  });

  test('takes the region from a redirect, the time from a refusal, and replaced keys', async (context) => {
    const moved = answer(301, '', { 'x-amz-bucket-region': 'eu-west-1' });
    const skewed = answer(403, '', { date: 'Sat, 01 Jan 2000 12:00:00 GMT' });
    const { bucket, requests } = await scripted(context, [moved, skewed, ok], {
      ...keys,
      accessKeyId: 'second',
    });
    await bucket.remove('a');
    assert.match(requests[2]?.headers.authorization ?? '', /Credential=second\/20000101\/eu-west-1\//);
    assert.equal(requests[2]?.headers['x-amz-security-token'], keys.sessionToken);
  });

  test('quotes no secret that the server repeats', async (context) => {
    const { bucket } = await scripted(context, [
      refusal(400, 'InvalidToken', '<Message>hunter2 hunter3</Message>'),
    ]);
    await assert.rejects(
      bucket.remove('a'),
      (error) => /session token/.test(String(error)) && !/hunter/.test(inspect(error)),
    );
  });

  test('continues a download only if the object is the same', async (context) => {
    const cut: Answer = (response) =>
      response.writeHead(200, { etag: 'e', 'content-length': 4 }).write('ab', () => response.socket?.end());
    const rest = (etag: string): Answer => answer(206, 'cd', { etag, 'content-range': 'bytes 2-3/4' });
    const { bucket, requests } = await scripted(context, [cut, rest('e'), cut, rest('other')]);
    assert.equal(String(await readObject(bucket, 'a')), 'abcd');
    assert.equal(requests[1]?.headers.range, 'bytes=2-');
    await assert.rejects(readObject(bucket, 'a'), { code: 'unavailable' });
  });

  test('never takes a part of a listing for the whole', async (context) => {
    const object = (key: string): string => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`;
    const more = '<IsTruncated>true</IsTruncated><NextContinuationToken>a+&amp;</NextContinuationToken>';
    const { bucket, requests } = await scripted(context, [
      ...[page(more), answer(200, '<ListBucketResult>'), page(object('a&lt;&#xDF;') + object('marker/'))],
      ...[page(more), page(more)],
    ]);
    assert.deepEqual(await listNames(bucket), ['a<ß']);
    assert.match(requests[2]?.url ?? '', /continuation-token=a%2B%26$/);
    await assert.rejects(listNames(bucket), /does not continue the listing/);
  });

  test('ends a request that waits when it is aborted', async (context) => {
    const controller = new AbortController();
    const { bucket } = await scripted(context, [
      missing,
      begun,
      () => controller.abort(new Error('stop')),
      ok,
    ]);
    await assert.rejects(bucket.create('a', large, controller.signal), { message: 'stop' });
  });
});
