import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest, RangeRequest } from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import { GuardedMember } from '../testing/guarded-member.ts';

const put = (key: string): PutRequest => PutRequest.create({ key: Buffer.from(key) });
const get = (key: string): RangeRequest => RangeRequest.create({ key: Buffer.from(key) });

test('without a leader the users of the member decide, and such a login ends with its password', async () => {
  await using member = await GuardedMember.open();
  const { client, member: solo } = member.frontend;
  solo.failure = new ReplicaError('no-leader', 'there is none');
  await assert.rejects(
    client.auth.authenticate({ name: 'ada', password: 'guess' }),
    /wrong as far as it knows/,
  );
  const { token } = await client.auth.authenticate({ name: 'ada', password: 'password of ada' });
  const ada = { metadata: { token } };
  await client.maintenance.status({}, ada);
  await assert.rejects(client.kv.range({ ...get('secret'), serializable: true }, ada), /no leader/);
  solo.failure = null;
  await client.auth.userChangePassword({ name: 'ada', password: 'new', hashedPassword: '' }, member.root);
  await assert.rejects(client.kv.put(put('ada/1'), ada), /invalid auth token/);
  await assert.rejects(client.kv.range(get('ada/1'), ada), /invalid auth token/);
});

test('the token of a deleted user is invalid, also when the name is used again', async () => {
  await using member = await GuardedMember.open();
  const { auth, kv, maintenance } = member.frontend.client;
  const { root, ada } = member;
  const invalid = { code: 16, details: 'etcdserver: invalid auth token' };
  const assertRefused = async (): Promise<void> => {
    await assert.rejects(kv.range(get('ada/1'), ada), invalid);
    await assert.rejects(kv.put(put('ada/1'), ada), invalid);
    await assert.rejects(maintenance.status({}, ada), invalid);
    await assert.rejects(auth.userList({}, ada), invalid);
  };
  await auth.userDelete({ name: 'ada' }, root);
  await assertRefused();
  await auth.userAdd(
    { name: 'ada', password: 'password of ada', hashedPassword: '', options: undefined },
    root,
  );
  await auth.userGrantRole({ user: 'ada', role: 'root' }, root);
  await assertRefused();
});

test('no change locks all administrators out', async () => {
  await using member = await GuardedMember.open();
  const { auth } = member.frontend.client;
  const { root, ada } = member;
  const lockOut = /no administrator could log in/;
  const noPassword = { name: 'root', password: '', hashedPassword: '' };
  await assert.rejects(auth.userChangePassword(noPassword, root), lockOut);
  await auth.userGrantRole({ user: 'ada', role: 'root' }, root);
  await auth.userChangePassword(noPassword, root);
  await assert.rejects(auth.userDelete({ name: 'ada' }, ada), lockOut);
  await assert.rejects(auth.userRevokeRole({ name: 'ada', role: 'root' }, ada), lockOut);
  await auth.authDisable({}, ada);
  await auth.userDelete({ name: 'ada' });
  await assert.rejects(auth.authEnable({}), lockOut);
});
