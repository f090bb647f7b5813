import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { toLogIndex, toMemberId } from '@quorate/raft';
import { ManualClock } from '@quorate/replica/testing';
import { until } from '../../testing/until.ts';
import { heartbeat } from './testing/messages.ts';
import { listenOnLoopback, PeerHost, portOf, urlOf } from './testing/peer-host.ts';
import { RawPeer } from './testing/raw-peer.ts';

const n1 = toMemberId(1n);
const n2 = toMemberId(2n);
const n3 = toMemberId(3n);

const opened: { close(): unknown }[] = [];
after(async () => {
  for (const each of opened) await each.close();
});

async function open(...settings: Parameters<typeof PeerHost.open>): Promise<PeerHost> {
  const host = await PeerHost.open(...settings);
  opened.push(host);
  return host;
}

test('a new member is accepted when a known member confirms it', async () => {
  const clock = new ManualClock();
  const behind = await open(1n, { clock });
  const known = await open(2n);
  const added = await open(3n);
  known.meetAsOf(7, behind, added);
  behind.meetAsOf(5, known);
  added.meetAsOf(7, behind, known);
  await until('n1 has called n3', () => behind.logger.count('connected to n3') === 1);
  await until('n3 has called n1', () => added.logger.count('connected to n1') === 1);
  added.transport.send([heartbeat(n3, n1, 1)]);
  behind.transport.send([heartbeat(n1, n3, 2)]);
  await until('both hear each other', () => behind.received.length + added.received.length === 2);
  behind.meetAsOf(6, known);
  assert.equal(behind.logger.count('lost the connection'), 0);
  behind.meetAsOf(7, known);
  await until('n1 closes the connection of n3', () => added.logger.count('lost the connection to n1') === 1);
});

test('a member outside the log is not believed, also if no known member answers', async () => {
  const outsider = await open(3n);
  const host = await open(1n, { initialUrls: [outsider.url] });
  outsider.meetAsOf(9, host, outsider);
  host.meetAsOf(5, { id: n2, url: 'http://127.0.0.1:1' });
  await until('n1 says what to do', () => host.logger.count('replace this one, too') === 1);
  assert.deepEqual(host.connectedPeers, []);
});

test('a caller that falsely claims to be a new member is refused', async () => {
  const [first, second] = [await open(1n), await open(2n)];
  first.meet(second);
  second.meet(first);
  const callers: RawPeer[] = [];
  const server = await listenOnLoopback((socket) => callers.push(new RawPeer(socket, n3)));
  opened.push({ close: () => server.close() });
  const outsider = await RawPeer.dial(portOf(first.server));
  outsider.hello(n3, n1, { asOf: toLogIndex(Number.MAX_SAFE_INTEGER), peerUrl: urlOf(server) });
  await until('he is hung up on', () => outsider.ended);
  assert.equal(first.logger.count('3 is not a member of this cluster'), 1);
  await until('n1 says what to do', () => first.logger.count('replace this one, too') === 1);
  assert.deepEqual(callers, []);
});
