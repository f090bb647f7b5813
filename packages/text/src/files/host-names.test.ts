import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namesHost } from './host-names.ts';

/** The names of a certificate, hosts that Go accepts for them, and hosts that it refuses. */
const cases: readonly (readonly [string, readonly string[], readonly string[]])[] = [
  [
    'DNS:*.store',
    ['a.store', 'A.Store.', 'a_b.store', '*.store'],
    ['store', '.store', 'a.b.store', '-a.store'],
  ],
  ['DNS:*.my_app.svc', ['n1.my_app.svc'], ['n1.my_app.svc..', 'a b.my_app.svc']],
  ['DNS:N1.example', ['n1.example', 'n1.example.'], ['n1', '.example', '']],
  ['DNS:n1.example.', ['n1.example.'], ['n1.example']],
  ['DNS:*, DNS:n*.example, DNS:a.*.example, DNS:*.*', ['*'], ['a', 'n1.example', 'a.b.example', 'a.b']],
  ['DNS:k.example', ['K.example'], ['\u212a.example']],
  ['DNS:10.0.0.1, DNS:*.0.0.2', [], ['10.0.0.1', '10.0.0.2']],
  ['IP Address:10.0.0.1', ['10.0.0.1', '[10.0.0.1]', '::ffff:10.0.0.1'], ['010.0.0.1', '10.1', '::10.0.0.1']],
  ['IP Address:0:0:0:0:0:FFFF:A00:1', ['10.0.0.1'], ['10.0.0.2']],
  ['IP Address:0:0:0:0:0:0:0:1', ['::1', '[::1]', '0::0001'], ['::1%lo', 'localhost']],
  ['URI:https://n1.example:2380, email:n1.example', [], ['n1.example']],
  ['DNS:"x\\u002c DNS:n1.example"', ['x, DNS:n1.example'], ['n1.example', 'x']],
];

test('the names of a certificate match as in Go', () => {
  for (const [names, accepted, refused] of cases) {
    assert.deepEqual(
      [...accepted, ...refused].filter((host) => namesHost(names, host)),
      accepted,
      names,
    );
  }
  assert.ok(!namesHost(undefined, 'localhost'));
});
