import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingCommand } from '../system/harness/command.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { EtcdProcess } from './harness/etcd-process.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** The user who has logged in for a call, a path below `/v3/`, and a body. */
type Call = readonly [string, string, Readonly<Record<string, unknown>>];

/**
 * Only what etcd 3.4 and 3.7 answer alike. The refusals that 3.7 has added for leases are in
 * packages/server/src/api/lease-rights.test.ts.
 */
const conversation: readonly Call[] = [
  ['', 'auth/user/add', { name: 'root', password: 'secret' }],
  ['', 'auth/user/grant', { user: 'root', role: 'root' }],
  ['', 'auth/user/add', { name: 'ada', password: '' }],
  ['', 'auth/role/add', { name: 'team' }],
  ['', 'auth/role/grant', { name: 'team', perm: { permType: 'READWRITE', key: base64('own') } }],
  ['', 'auth/user/grant', { user: 'ada', role: 'team' }],
  ['', 'auth/enable', {}],
  ['', 'auth/authenticate', { name: 'root', password: '' }],
  ['', 'auth/authenticate', { name: 'root', password: 'secret' }],
  ['', 'auth/authenticate', { name: 'ada', password: 'guess' }],
  // Only etcd would let her log in with the empty password.
  ['root', 'auth/user/changepw', { name: 'ada', password: 'first' }],
  ['', 'auth/authenticate', { name: 'ada', password: 'first' }],
  ['ada', 'lease/grant', { ID: 1, TTL: 3600 }],
  ['ada', 'kv/put', { key: base64('own'), lease: 1 }],
  ['ada', 'lease/keepalive', { ID: 1 }],
  ['ada', 'lease/leases', {}],
  ['root', 'kv/put', { key: base64('foreign'), lease: 1 }],
  ['ada', 'kv/put', { key: base64('own'), lease: 1 }],
  ['ada', 'lease/revoke', { ID: 1 }],
  ['ada', 'auth/user/changepw', { name: 'ada', password: 'mine' }],
  ['root', 'auth/user/changepw', { name: 'ada', password: 'new' }],
  ['', 'auth/authenticate', { name: 'ada', password: '' }],
  ['', 'auth/authenticate', { name: 'ada', password: 'new' }],
  ['root', 'auth/user/changepw', { name: 'ada', password: '' }],
  ['', 'auth/authenticate', { name: 'ada', password: 'new' }],
];

/** How each call ended. */
async function outcomes(endpoint: string): Promise<readonly string[]> {
  const tokens = new Map<unknown, string>();
  const lines: string[] = [];
  for (const [user, path, request] of conversation) {
    const body = JSON.stringify(request);
    const authorization = tokens.get(user);
    const headers = {
      'content-type': 'application/json',
      ...(authorization === undefined ? {} : { authorization }),
    };
    const response = await fetch(`http://${endpoint}/v3/${path}`, { method: 'POST', body, headers });
    const answer = (await response.json()) as { token?: string; message?: string; error?: unknown };
    if (answer.token !== undefined) tokens.set(request['name'], answer.token);
    lines.push(
      `${user} ${path} ${body}: ${response.status} ${answer.message ?? JSON.stringify(answer.error)}`,
    );
  }
  return lines;
}

test('a user is added with an empty password, gets another, and uses leases as in etcd', {
  skip: missingCommand('etcd', 'etcd-server'),
}, async () => {
  await using cluster = await TestCluster.start({ members: 1 });
  await using etcd = await EtcdProcess.start();
  assert.deepEqual(await outcomes(cluster.member(0).endpoint), await outcomes(etcd.endpoint));
});
