import assert from 'node:assert/strict';
import dns, { type LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import test from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { CertificateAuthority } from '@quorate/certificates';
import { Member } from '@quorate/protocol';
import { QuorateError } from '../quorate-error.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { serveByTls } from '../testing/serve-by-tls.ts';
import { parseEndpoint } from '../transport/endpoint.ts';
import { type QuorateClientOptions, toSettings } from '../client-options.ts';
import { Discovery, type MemberLister } from './discovery.ts';
import { EndpointSet } from './endpoint-set.ts';

/** Nothing connects to these endpoints. */
function start(options: QuorateClientOptions, listMembers: MemberLister['listMembers'] = async () => []) {
  const clock = new ManualClock();
  const settings = toSettings({ ...options, clock });
  const set = new EndpointSet(settings);
  const discovery = new Discovery(settings, set, { listMembers });
  const hostsAfter = async (ms: number): Promise<string> => {
    clock.advance(ms);
    discovery.refreshIfDue(clock.nowMs());
    await nextIteration();
    return set.routes.map(({ endpoint }) => endpoint.ip ?? endpoint.host).join(' ');
  };
  return { set, hostsAfter };
}

test('a name with several addresses is several endpoints, and is resolved again', async (context) => {
  let addresses: string[] | null = ['127.0.0.2', '::1'];
  context.mock.method(
    dns,
    'lookup',
    (_host: string, _options: object, done: (error: Error | null, all?: LookupAddress[]) => void) =>
      done(
        addresses === null ? new Error('no answer') : null,
        addresses?.map((address) => ({ address, family: isIP(address) })),
      ),
  );
  const { set, hostsAfter } = start({ endpoints: 'db:1,localhost:1' });
  assert.equal(await hostsAfter(0), 'db localhost');
  addresses = ['127.0.0.2', '127.0.0.3'];
  assert.equal(await hostsAfter(1_000), 'db localhost');
  assert.equal(await hostsAfter(30_000), 'db localhost 127.0.0.2 127.0.0.3');
  const before = set.routes.slice(2);
  for (addresses of [['127.0.0.4', '127.0.0.3'], null])
    assert.equal(await hostsAfter(30_000), 'db localhost 127.0.0.3 127.0.0.4');
  assert.deepEqual(
    before.map(({ isRetired }) => isRetired),
    [true, false],
  );
});

test('at an address of a name, the certificate must be for the name', async (context) => {
  const authority = CertificateAuthority.create();
  const { endpoint } = await serveByTls(
    context,
    authority.issueMember({ name: 'n1', peerUrl: 'https://db.test:2380' }),
  );
  const { set } = start({ endpoints: endpoint, tls: { ca: authority.certificate } });
  for (const [host, result] of [
    ['db.test', 'ready'],
    ['other.test', 'failed'],
  ] as const) {
    const { connection } = set.newRoute({ ...parseEndpoint(endpoint), host, ip: '127.0.0.1' });
    context.after(() => connection.close());
    assert.equal(await connection.connect(600_000, undefined), result);
  }
});

test('a client follows the voters that it can reach safely, and keeps the given endpoints', async () => {
  const member = (...clientURLs: string[]): Member => Member.create({ clientURLs });
  let members: Member[] | null = [
    member('unix:///socket', 'https://a:1'),
    member('http://plain:1'),
    member('https://localhost:1'),
    member('https://192.0.2.1:1'),
    { ...member('https://learner:1'), isLearner: true },
    member(),
  ];
  const { hostsAfter } = start(
    { endpoints: 'https://192.0.2.1:1', followMembers: true },
    async () => members ?? Promise.reject(new QuorateError('no-leader', 'no leader')),
  );
  assert.equal(await hostsAfter(0), '192.0.2.1 a');
  for (members of [[member('https://b:1')], null]) assert.equal(await hostsAfter(30_000), '192.0.2.1 b');
});
