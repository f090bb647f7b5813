import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBucketUrl } from './bucket-url.ts';

test('the URL of a folder may have spaces, a drive or a share', () => {
  for (const [url, isWindows, path] of [
    ['file:///my backups/a%20b', false, '/my backups/a b'],
    ['file:///C:/my backups', true, 'C:\\my backups'],
    ['file://C:\\backups', true, 'C:\\backups'],
    ['file://server/share/a', true, '\\\\server\\share\\a'],
  ] as const) {
    assert.deepEqual(parseBucketUrl(url, isWindows), { kind: 'folder', url, path });
  }
});

test('the prefix of an S3 URL is a folder, and is not decoded', () => {
  assert.deepEqual(parseBucketUrl('S3://b//a%20 b/'), {
    kind: 's3',
    url: 's3://b/a%20 b',
    bucket: 'b',
    prefix: 'a%20 b/',
  });
  assert.deepEqual(parseBucketUrl('s3://b/'), { kind: 's3', url: 's3://b', bucket: 'b', prefix: '' });
});

test('a wrong URL is explained, and not quoted', () => {
  for (const [url, message] of [
    ['file://backups/a', /three slashes/],
    ['file:///a#b', /%23/],
    ['file:///100%', /%25/],
    ['/backups', /write file:/],
    ['https://key:hunter2@host/bucket', /--backup-s3-endpoint/],
    ['s3://key:hunter2/x@bucket', /--backup-credentials-file/],
    ['s3://bucket?secret=hunter2', /--backup-credentials-file/],
    ['s3:///a', /name of a bucket/],
    ['s3://b/../a', /in its prefix/],
    ['gs://b', /neither/],
  ] as const) {
    assert.throws(
      () => parseBucketUrl(url, false),
      (error: Error) => message.test(error.message) && !error.message.includes('hunter2'),
      url,
    );
  }
});
