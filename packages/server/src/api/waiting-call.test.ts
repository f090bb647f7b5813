import assert from 'node:assert/strict';
import { test } from 'node:test';
import { auth } from '@quorate/protocol';
import { GuardedMember, type Login } from '../testing/guarded-member.ts';
import { until } from '../testing/until.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const name = bytes('ada/job');

const leaveOnly =
  (permType: auth.Permission_Type) =>
  async ({ frontend, root }: GuardedMember): Promise<unknown> => {
    const perm = { permType, key: bytes('ada/'), rangeEnd: bytes('ada0') };
    return frontend.client.auth.roleGrantPermission({ name: 'team', perm }, root);
  };

const losses: Readonly<Record<string, (member: GuardedMember) => Promise<unknown>>> = {
  'the role': async ({ frontend, root }) =>
    frontend.client.auth.userRevokeRole({ name: 'ada', role: 'team' }, root),
  'the permission to write': leaveOnly(auth.Permission_Type.READ),
  'the permission to read': leaveOnly(auth.Permission_Type.WRITE),
  'the user': async ({ frontend, root }) => frontend.client.auth.userDelete({ name: 'ada' }, root),
  'the password': async ({ frontend, root }) =>
    frontend.client.auth.userChangePassword({ name: 'ada', password: 'new', hashedPassword: '' }, root),
};

for (const [what, lose] of Object.entries(losses)) {
  test(`a waiting lock and a waiting campaign leave the queue when ${what} goes`, async () => {
    await using member = await GuardedMember.open();
    const { client, member: solo } = member.frontend;
    const { ada, root } = member;
    for (const ID of [1n, 2n, 3n, 4n]) await client.lease.leaseGrant({ ID, TTL: 3_600 }, root);
    const lock = async (lease: bigint, login: Login) => client.lock.lock({ name, lease }, login);
    const places = (): readonly (number | undefined)[] =>
      [2n, 3n, 4n].map((id) => solo.store.lease(id)?.keys.size);
    const { key } = await lock(1n, root);
    const refusal = what === 'the password' ? /invalid auth token/ : /permission denied/;
    const refused = Promise.all([
      assert.rejects(lock(2n, ada), refusal),
      assert.rejects(client.election.campaign({ name, lease: 3n, value: name }, ada), refusal),
    ]);
    await until('both wait', () => places().join() === '1,1,0');
    const next = lock(4n, root);
    await until('another one waits behind them', () => places().join() === '1,1,1');
    await lose(member);
    await refused;
    assert.deepEqual(places(), [0, 0, 1]);
    await client.lock.unlock({ key }, root);
    await next;
  });
}
