import assert from 'node:assert/strict';
import test from 'node:test';
import { systemClock } from '../clock.ts';
import { operation } from '../keys/operation.ts';
import { QuorateClient } from '../quorate-client.ts';
import { SharedApi } from '../testing/shared-api.ts';
import { startClient } from '../testing/start-client.ts';

test('schedule rejects for a user who may not write the job, unless onError gets that', async (context) => {
  const root = { name: 'admin', password: 'secret' };
  const { client: admin, cluster } = await startClient(
    context,
    {
      user: root,
      clock: systemClock,
      timeoutMs: 300_000,
    },
    new SharedApi({ hasSessions: true }),
  );
  await cluster.api.addUser(root.name, root.password);
  await admin.roles.add('app');
  await admin.users.add('app', { password: 'secret' });
  await admin.users.grantRole('app', 'app');
  await cluster.api.requireLogins(true);
  const user = { name: 'app', password: 'secret' };
  await using client = new QuorateClient({ endpoints: cluster.endpoints, user, timeoutMs: 300_000 });
  const yearly = ['yearly', '0 0 1 1 *', () => undefined] as const;
  const refusal = { code: 'permission-denied', operation: 'schedule', job: 'yearly' };
  await assert.rejects(client.schedule(...yearly), refusal);

  const errors: unknown[] = [];
  await (await client.schedule(...yearly, { onError: (error) => errors.push(error) })).close();
  assert.throws(() => {
    throw errors[0];
  }, refusal);

  await (await admin.schedule(...yearly)).close();
  await admin.roles.grantPermission('app', 'read', { prefix: 'schedule/' });
  await assert.rejects(client.schedule(...yearly), refusal);
  await assert.rejects(
    client.transaction().then(operation.get('schedule/a'), operation.put('b', '')).commit(),
    {
      code: 'permission-denied',
      key: 'b',
      operationIndex: 1,
    },
  );
});
