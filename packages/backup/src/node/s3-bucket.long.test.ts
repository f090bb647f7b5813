import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { systemClock, systemRandom } from './clock.ts';
import { inPieces, listNames, patternOf, readObject, testBucket } from '../testing/bucket-contract.ts';
import { type S3Server, startS3Server, withoutS3Server } from '../testing/s3-server.ts';
import { type BucketOptions, parseBucketUrl } from './bucket-url.ts';
import { openBucket } from './open-bucket.ts';
import { S3Bucket, s3Sizes } from './s3-bucket.ts';
import { readS3Settings } from './s3-settings.ts';

describe('a bucket on a real S3 server', { skip: withoutS3Server }, () => {
  let server: S3Server;
  before(async () => {
    server = await startS3Server();
  });
  after(async () => server.stop());

  testBucket(async () => {
    const location = parseBucketUrl(`${server.url}/my cluster+${randomUUID()}`);
    assert.equal(location.kind, 's3');
    const settings = await readS3Settings(location, { environment: server.environment });
    return new S3Bucket(settings, systemClock, systemRandom, { ...s3Sizes, pageNames: 2 });
  }, s3Sizes.partBytes + 1000);

  test('has no parts left of the uploads that failed', async () => {
    const text = await (await server.fetch('/backups?uploads')).text();
    assert.match(text, /ListMultipartUploadsResult/);
    assert.doesNotMatch(text, /<Upload>/);
  });

  test('is reached through TLS with an own CA, and with keys from a file', async () => {
    const { secureEndpoint: endpoint, caFile, credentialsFile } = server;
    const bucket = await openBucket(`${server.url}/tls`, { endpoint, caFile, credentialsFile });
    const bytes = patternOf(s3Sizes.partBytes);
    assert.equal(await bucket.create('a', inPieces(bytes)), 'created');
    assert.ok(bytes.equals(await readObject(bucket, 'a')));
  });

  test('works although the clock is a day behind', async () => {
    const clock = { ...systemClock, wallMs: () => Date.now() - 86_400_000 };
    const location = { kind: 's3', url: server.url, bucket: 'backups', prefix: 'skew/' } as const;
    const settings = await readS3Settings(location, { environment: server.environment });
    assert.equal(await new S3Bucket(settings, clock, systemRandom).create('a', Buffer.of(1)), 'created');
  });

  test('names what is wrong', async () => {
    const { environment, url, endpoint, secureEndpoint } = server;
    const cases: [string, BucketOptions, RegExp][] = [
      [
        url,
        { environment: { ...environment, AWS_SECRET_ACCESS_KEY: 'hunter2' } },
        /wrong credentials: the secret key/,
      ],
      [
        url,
        { environment: { ...environment, AWS_ACCESS_KEY_ID: 'hunter2' } },
        /wrong credentials: .* access key/,
      ],
      ['s3://other/a', { environment }, /there is no bucket other; create it/],
      [url, { environment, endpoint: secureEndpoint }, /untrusted CA; .* --backup-ca-file/],
      [
        url,
        { environment, endpoint: endpoint.replace('http', 'https') },
        /begin --backup-s3-endpoint with http:/,
      ],
      [url, { environment, endpoint: secureEndpoint.replace('https', 'http') }, /with its scheme and port/],
    ];
    for (const [bucketUrl, options, message] of cases) {
      const bucket = await openBucket(bucketUrl, options);
      await assert.rejects(bucket.create('a', Buffer.of(1)), { code: 'denied', message });
      await assert.rejects(listNames(bucket), { code: 'denied', message });
      await assert.rejects(readObject(bucket, 'a'), { code: 'denied', message });
    }
  });
});
