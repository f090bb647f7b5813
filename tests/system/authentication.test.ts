import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { requestTimeoutMs, TestCluster } from './harness/test-cluster.ts';

/** Nobody is logged in, so every answer to these is wrong, however early it comes. */
const questions = [
  ['/v3/kv/range', { key: 'YQ==', serializable: true }],
  ['/v3/cluster/member/add', { peerURLs: ['http://127.0.0.1:1'], isLearner: true }],
  ['/v3/auth/user/list', {}],
] as const;

async function answerOf(
  endpoint: string,
  path: string,
  request: object,
  token?: string,
): Promise<string | null> {
  const init = {
    method: 'POST',
    body: JSON.stringify(request),
    headers: { 'content-type': 'application/json', ...(token === undefined ? {} : { authorization: token }) },
  };
  const response = await fetch(`http://${endpoint}${path}`, init).catch(() => null);
  return response && response.text();
}

test('a member that is killed and started again lets nobody in without a login', async () => {
  // With this engine a member begins without any users, and learns them from its log.
  await using cluster = await TestCluster.start({ flags: ['--engine=memory'] });
  const [follower = assert.fail()] = await cluster.followers();
  const { client } = cluster;
  const password = 'secret';
  await client.users.add('root', { password });
  await client.users.grantRole('root', 'root');
  await client.users.add('ada', { password });
  await client.roles.add('team');
  await client.roles.grantPermission('team', 'readwrite', { prefix: 'ada/' });
  await client.users.grantRole('ada', 'team');
  await client.put('a', 'for root');
  await client.authentication.enable();

  await follower.kill();
  follower.start();
  for (const [path, request] of questions) {
    let answer = await answerOf(follower.endpoint, path, request);
    while (answer === null) answer = await answerOf(follower.endpoint, path, request);
    assert.match(answer, /user name is empty/, path);
  }

  const { endpoints } = cluster;
  await using ada = new QuorateClient({
    endpoints,
    timeoutMs: requestTimeoutMs,
    user: { name: 'ada', password },
  });
  await using root = new QuorateClient({
    endpoints,
    timeoutMs: requestTimeoutMs,
    user: { name: 'root', password },
  });
  await ada.put('ada/1', 'x');
  await assert.rejects(ada.get('a'), { code: 'permission-denied' });
  assert.equal((await root.get('a'))?.text(), 'for root');
  const lease = await ada.createLease({ ttlSeconds: 3_600 });
  await ada.put('ada/1', 'x', { lease: lease.id });
  const renewals = async (): Promise<readonly (string | null)[]> => {
    const login = await answerOf(follower.endpoint, '/v3/auth/authenticate', { name: 'ada', password });
    const { token } = JSON.parse(login ?? '') as { token: string };
    const request = { ID: String(lease.id) };
    return Promise.all(endpoints.map(async (each) => answerOf(each, '/v3/lease/keepalive', request, token)));
  };
  for (const answer of await renewals()) assert.match(answer ?? '', /"TTL":"3600"/);
  await root.users.revokeRole('ada', 'team');
  for (const answer of await renewals()) assert.match(answer ?? '', /permission denied/);
  await assert.rejects(ada.put('ada/1', 'y'), { code: 'permission-denied' });
});
