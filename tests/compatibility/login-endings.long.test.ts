/** Ends a login in every way, in Quorate and in etcd, and compares what each kind of call then gets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { base64, Gateway } from '../judges/moves/gateway.ts';
import { eventually } from '../system/harness/eventually.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { EtcdProcess } from './harness/etcd-process.ts';
import {
  buildEtcd,
  debianEtcd,
  type EtcdRelease,
  missingBuiltEtcd,
  missingDebianEtcd,
} from './harness/etcd-release.ts';
import { LoginProbe, probedKey, probedLease } from './harness/login-probe.ts';

type Store = { readonly endpoint: string; restart(): Promise<void> };
/** A path below `/v3/auth/`, and a body. */
type Change = readonly [string, object];
type Answers = Readonly<Record<string, string>>;

const password = 'secret';
const permission = { key: base64(probedKey) };

const addUser = (name: string): readonly Change[] => [
  ['user/add', { name, password }],
  ['user/grant', { user: name, role: name }],
];

/** What may end the login of a user, who has a role of the same name. */
const changes: Readonly<Record<string, (name: string) => readonly Change[]>> = {
  'password set again': (name) => [['user/changepw', { name, password }]],
  'password changed': (name) => [['user/changepw', { name, password: 'other' }]],
  'user deleted': (name) => [['user/delete', { name }]],
  'user deleted and added again': (name) => [['user/delete', { name }], ...addUser(name)],
  'role revoked': (name) => [['user/revoke', { name, role: name }]],
  'role deleted': (role) => [['role/delete', { role }]],
  'permission revoked': (role) => [['role/revoke', { role, ...permission }]],
  'permission granted': (name) => [['role/grant', { name, perm: { key: base64('more') } }]],
  'another user added': (name) => [['user/add', { name: `not ${name}`, password }]],
  'authentication disabled and enabled': () => [
    ['disable', {}],
    ['enable', {}],
  ],
  'authentication disabled': () => [['disable', {}]],
};

async function administer({ endpoint }: Store, steps: readonly Change[]): Promise<void> {
  for (const [path, body] of steps) await (await rootAt(endpoint)).succeed(`auth/${path}`, body);
}

async function rootAt(endpoint: string): Promise<Gateway> {
  const { token } = await new Gateway(endpoint).call('auth/authenticate', { name: 'root', password });
  return new Gateway(endpoint, typeof token === 'string' ? token : null);
}

async function prepare(store: Store, names: readonly string[]): Promise<void> {
  await new Gateway(store.endpoint).succeed('lease/grant', { ID: Number(probedLease), TTL: 3_600 });
  const users = ['root', ...names].flatMap((name): readonly Change[] => [
    ['role/add', { name }],
    ['role/grant', { name, perm: { permType: 'READWRITE', ...permission } }],
    ...addUser(name),
  ]);
  await administer(store, [...users, ['enable', {}]]);
}

async function logIn({ endpoint }: Store, name: string): Promise<string> {
  return String((await new Gateway(endpoint).succeed('auth/authenticate', { name, password }))['token']);
}

async function newCalls({ endpoint }: Store, token: string): Promise<Answers> {
  using probe = new LoginProbe(endpoint, token);
  return {
    ...(await probe.calls()),
    'new watch': await probe.watch()(),
    'new keep-alive': await probe.keepAlive()(),
  };
}

async function afterChange(store: Store, name: string, steps: readonly Change[]): Promise<Answers> {
  const token = await logIn(store, name);
  using probe = new LoginProbe(store.endpoint, token);
  const [watch, renew] = [probe.watch(), probe.keepAlive()];
  assert.deepEqual([await watch(), await renew()], ['ok', 'ok']);
  await administer(store, steps);
  await (await rootAt(store.endpoint)).succeed('kv/put', permission);
  return { 'open watch': await watch(), 'open keep-alive': await renew(), ...(await newCalls(store, token)) };
}

/** The answers after each ending but the expiry. */
async function endings(store: Store): Promise<ReadonlyMap<string, Answers>> {
  await prepare(store, ['restart', ...Object.keys(changes)]);
  const answers = new Map([['garbage', await newCalls(store, 'garbage')]]);
  const token = await logIn(store, 'restart');
  await store.restart();
  answers.set('restart', await newCalls(store, token));
  for (const [name, steps] of Object.entries(changes))
    answers.set(name, await afterChange(store, name, steps(name)));
  return answers;
}

async function afterExpiry(store: Store): Promise<Answers> {
  await prepare(store, []);
  const token = await logIn(store, 'root');
  using probe = new LoginProbe(store.endpoint, token);
  // Each use prolongs the token.
  do await setTimeout(3_000);
  while ((await probe.read()) === 'ok');
  return await newCalls(store, token);
}

async function inBoth<Result>(
  release: EtcdRelease,
  flags: readonly string[],
  work: (store: Store) => Promise<Result>,
): Promise<readonly [ours: Result, theirs: Result]> {
  await using cluster = await TestCluster.start({ members: 1, secure: false, flags });
  await using etcd = await EtcdProcess.start({ release, flags });
  const member = cluster.member(0);
  const restart = async (): Promise<void> => {
    await member.kill();
    member.start();
    await eventually('the member is ready', async () =>
      assert((await fetch(`http://${member.endpoint}/readyz`)).ok),
    );
  };
  return [await work({ endpoint: member.endpoint, restart }), await work(etcd)];
}

const invalidToken = '16 etcdserver: invalid auth token';

/** Quorate's answers, from those of etcd. docs/reference/compatibility.md lists each difference. */
function expectedFor(ending: string, theirs: Answers): Answers {
  // A login outlasts a pause of authentication.
  if (ending.startsWith('authentication disabled'))
    return Object.fromEntries(Object.keys(theirs).map((call) => [call, 'ok']));
  const hasStreams = 'open watch' in theirs;
  // A watcher ends with its permission.
  if (theirs['read'] !== invalidToken)
    return { ...theirs, ...(hasStreams && { 'open watch': theirs['new watch'] ?? '' }) };
  // A stream needs a login, and ends with it. etcd refuses each new watcher instead, and 3.4 renews leases for anybody.
  assert.equal(
    theirs['new watch'],
    'cancelled: rpc error: code = Unauthenticated desc = etcdserver: invalid auth token',
  );
  const ended = '14 quorate: the login with which the stream was opened has ended';
  return {
    ...theirs,
    'new watch': invalidToken,
    'new keep-alive': invalidToken,
    ...(hasStreams && { 'open watch': ended, 'open keep-alive': ended }),
  };
}

async function compareWith(release: EtcdRelease): Promise<void> {
  const [ours, theirs] = await inBoth(release, [], endings);
  const expected = [...theirs].map(([ending, answers]) => [ending, expectedFor(ending, answers)] as const);
  assert.deepEqual(ours, new Map(expected));
  const [expired, expiredInEtcd] = await inBoth(release, ['--auth-token-ttl=1'], afterExpiry);
  assert.deepEqual(expired, expectedFor('expiry', expiredInEtcd));
}

test("logins end as in Debian's etcd", { skip: missingDebianEtcd }, () => compareWith(debianEtcd));

test('logins end as in the newest etcd', { skip: missingBuiltEtcd }, async () =>
  compareWith(await buildEtcd()),
);
