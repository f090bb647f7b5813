import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as wire from '@quorate/protocol/peer';
import { noIndex, toMemberId } from '@quorate/raft';
import { checkHello, checkHelloReply, encodeHello, encodeHelloReply } from './greeting.ts';

const [n1, n2] = [toMemberId(1n), toMemberId(2n)];

function member(self: typeof n1, requiredVersion: number) {
  const common = { clusterId: 7n, peerUrl: '', asOf: noIndex, isUnpublished: () => false };
  return { ...common, self, requiredVersion: () => requiredVersion };
}

const hello = encodeHello(member(n2, 0), n1, 5n);
const oldHello = wire.Hello.encode({ ...wire.Hello.decode(hello), clusterVersionMax: undefined }).finish();

test('a caller that announces no version is a peer until the cluster version is raised', () => {
  assert.equal(checkHello(oldHello, member(n1, 0), () => true).accepted, true);
  assert.equal(checkHello(hello, member(n1, 3), () => true).accepted, true);
  assert.deepEqual(
    checkHello(oldHello, member(n1, 3), () => true),
    {
      accepted: false,
      refusal: 'too-old',
      explanation: 'its release is too old for this cluster, which has version 3; upgrade it',
    },
  );
});

test('a member that is too old learns the version, in the field that its release prints', () => {
  const reply = encodeHelloReply(member(n1, 8), 'too-old', false);
  assert.partialDeepStrictEqual(wire.HelloReply.decode(reply), {
    status: wire.HelloReply_Status.UNSUPPORTED_VERSION,
    protocolVersion: 8,
  });
  assert.equal(
    checkHelloReply(reply, member(n2, 0), n1)?.message,
    'its cluster has version 8, and this release understands up to 7; upgrade this member',
  );
});

test('nothing is sent to a peer that accepts the call, but is too old', () => {
  const reply = wire.HelloReply.decode(encodeHelloReply(member(n1, 0), null, false));
  const oldReply = wire.HelloReply.encode({ ...reply, clusterVersionMax: undefined }).finish();
  assert.equal(checkHelloReply(oldReply, member(n2, 0), n1), null);
  assert.match(checkHelloReply(oldReply, member(n2, 3), n1)?.message ?? '', /too old for this cluster/);
});
