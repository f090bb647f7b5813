import assert from 'node:assert/strict';
import test from 'node:test';
import { statusOf, statusOfFailure } from './call-status.ts';
import { Fields } from './http2/header-decoder.ts';

function told(fields: Readonly<Record<string, string>>): string {
  const { code, message, trailers } = statusOf(new Fields(Object.entries(fields)));
  return `${code} ${message}${trailers === null ? '' : ', by the server'}`;
}

test('the server says how a call went, in percent-encoded words', () => {
  assert.equal(told({ 'grpc-status': '0' }), '0 , by the server');
  assert.equal(told({ 'grpc-status': '9', 'grpc-message': 'F%C3%BChrer' }), '9 Führer, by the server');
  assert.equal(told({ 'grpc-status': '9', 'grpc-message': '100%' }), '9 100%, by the server');
  assert.equal(told({ 'grpc-status': 'x' }), '2 , by the server');
  assert.equal(told({ 'grpc-status': '' }), '2 , by the server');
});

test('an answer without a status of gRPC is read as one of HTTP', () => {
  assert.equal(told({ ':status': '200' }), '14 the server ended the call without a status');
  assert.equal(told({ ':status': '404' }), '12 HTTP status 404');
  assert.equal(told({ ':status': '503' }), '14 HTTP status 503');
  assert.equal(told({ ':status': '418' }), '2 HTTP status 418');
});

test('only who was refused or not looked at was certainly not processed', () => {
  const [refused, cancelled, calm, broken] = [7, 8, 11, 2].map((code) =>
    statusOfFailure({ kind: 'reset', code }),
  );
  assert.deepEqual(
    [refused, cancelled, calm, broken].map((each) => each?.code),
    [14, 1, 8, 13],
  );
  assert.deepEqual(
    [refused, cancelled, calm, broken].map((each) => each?.isUnprocessed),
    [true, false, false, false],
  );
  assert.equal(statusOfFailure({ kind: 'unprocessed' }).isUnprocessed, true);
  const lost = statusOfFailure({ kind: 'lost' });
  assert.deepEqual([lost.code, lost.isUnprocessed], [14, false]);
});
