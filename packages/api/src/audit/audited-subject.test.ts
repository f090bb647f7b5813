import assert from 'node:assert/strict';
import { test } from 'node:test';
import { subjectOf } from './audited-subject.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const put = { key: bytes('a'), value: bytes('secret'), lease: 5n };
const deletion = { key: bytes('b'), rangeEnd: bytes('c'), prevKv: false };

test('keys are found at any depth, and values never', () => {
  const inner = {
    compare: [],
    success: [{ request: { $case: 'requestPut', requestPut: put } }],
    failure: [],
  };
  const transaction = {
    compare: [
      { key: bytes('x'), rangeEnd: bytes(''), targetUnion: { $case: 'value', value: bytes('secret') } },
    ],
    success: [{ request: { $case: 'requestTxn', requestTxn: inner } }],
    failure: [{ request: { $case: 'requestDeleteRange', requestDeleteRange: deletion } }],
  };
  const ranges = [{ key: 'x' }, { key: 'a' }, { key: 'b', range_end: 'c' }];
  assert.deepEqual(subjectOf(transaction), { ranges });
});

test('users, roles, leases and members are named, and passwords never', () => {
  const subjects = [
    [
      { name: 'alice', password: 'secret', hashedPassword: 'secret', options: { noPassword: false } },
      { name: 'alice' },
    ],
    [
      { user: 'alice', role: 'ops' },
      { user: 'alice', role: 'ops' },
    ],
    [
      { name: 'ops', perm: { permType: 2, key: bytes('\0'), rangeEnd: bytes('\0') } },
      { name: 'ops', ranges: [{ key: '\\x00', range_end: '\\x00' }] },
    ],
    [{ ID: 255n, TTL: 60 }, { ID: 'ff' }],
    [{ to: 0xabcn }, { to: 'abc' }],
    [{ peerURLs: ['http://10.0.0.1:2380'], isLearner: true }, { peerURLs: ['http://10.0.0.1:2380'] }],
    [{ name: bytes('lock'), lease: 7n }, { ranges: [{ key: 'lock' }] }],
    [null, {}],
  ] as const;
  for (const [request, subject] of subjects) assert.deepEqual(subjectOf(request), subject);
});

test('the result is short, whatever an unauthenticated caller sends', () => {
  const long = Buffer.alloc(1_000_000, 0xff);
  const items = Array.from({ length: 100_000 }, () => ({ key: long, rangeEnd: long }));
  const text = JSON.stringify(subjectOf({ name: '\n'.repeat(1_000_000), items }));
  assert(text.length < 50_000, `${text.length}`);
  assert.match(text, /"more_ranges":true/);
  assert.match(text, /\(1000000 bytes\).*|\(1000000 characters\)/);
});

test('the subject of a request for a quota is its prefix and its limits, even one of 0', () => {
  const [prefix, ranges] = [Buffer.from('a/'), [{ key: 'a/' }]];
  assert.deepEqual(subjectOf({ prefix, maxBytes: undefined, maxKeys: 1 }), { max_keys: 1, ranges });
  assert.deepEqual(subjectOf({ prefix, maxBytes: 0, maxKeys: 0 }), { max_bytes: 0, max_keys: 0, ranges });
});
