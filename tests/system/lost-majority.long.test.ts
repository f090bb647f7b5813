import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { TestCluster } from './harness/test-cluster.ts';

test('a restarted member without a majority serves the first login of its cluster', async () => {
  await using cluster = await TestCluster.start({ members: 2, secure: false, electionTimeoutMs: 2_000 });
  const { client } = cluster;
  const [survivor] = cluster.members;
  await client.put('color', 'blue');
  await client.users.add('root', { password: 'example' });
  await client.users.grantRole('root', 'root');
  await client.authentication.enable();
  await eventually('the survivor asks for logins', () =>
    assert.rejects(client.status(survivor.endpoint), { code: 'unauthenticated' }),
  );
  await survivor.stop();
  for (const member of cluster.running) await member.kill();
  survivor.start();

  // These are the calls of the console.
  const post = (route: string, body: object, headers = {}): Promise<Response> =>
    fetch(`${survivor.clientUrl}/v3/${route}`, { method: 'POST', body: JSON.stringify(body), headers });
  const logIn = (password: string) => post('auth/authenticate', { name: 'root', password });
  const { token } = await (await eventually('the member listens', () => logIn('example'))).json();
  assert.equal((await post('quorate/reports/cluster', {}, { authorization: token })).status, 200);
  assert.equal((await post('quorate/reports/cluster', {})).ok, false);
  assert.match(await (await logIn('guess')).text(), /password is wrong/);

  const environment = {
    QUORATE_ENDPOINTS: survivor.endpoint,
    QUORATE_USER: 'root',
    QUORATE_PASSWORD: 'example',
  };
  for (const [args, expected] of [
    [['get', 'color', '--serializable'], /blue/],
    [['snapshot', 'save', join(cluster.directory, 'backup')], /^saved/],
    [['status'], /COMMITTED/],
  ] as const) {
    await eventually(args.join(' '), async () => {
      const { stdout, stderr } = await quorate(args, { environment });
      assert.match(stdout, expected, stderr);
    });
  }
});
