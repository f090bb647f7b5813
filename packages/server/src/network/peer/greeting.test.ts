import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterVersionMax as highest } from '@quorate/kv';
import * as wire from '@quorate/protocol/peer';
import { noIndex, toMemberId } from '@quorate/raft';
import { checkHello, checkHelloReply, encodeHello, encodeHelloReply } from './greeting.ts';

const [n1, n2] = [toMemberId(1n), toMemberId(2n)];

function member(self: typeof n1, requiredVersion: number) {
  const common = { clusterId: 7n, peerUrl: '', asOf: noIndex, isUnpublished: () => false };
  return { ...common, self, requiredVersion: () => requiredVersion };
}

const hello = encodeHello(member(n2, 7), n1, 5n);
const bothWays =
  'it runs a release before 2.0.0, which cannot run beside this one; upgrade all members to 2.0.0 first, or stop all members and upgrade them together';
/** What 0.1.0, 0.4.0 and 1.1.0 announce. */
const oldVersions = [undefined, 5, 6];

test('a caller is refused if it runs a release before 2.0.0', () => {
  const announcing = (clusterVersionMax?: number) =>
    wire.Hello.encode({ ...wire.Hello.decode(hello), clusterVersionMax }).finish();
  assert.equal(checkHello(announcing(7), member(n1, 7), () => true).accepted, true);
  for (const version of oldVersions) {
    assert.deepEqual(
      checkHello(announcing(version), member(n1, 7), () => true),
      { accepted: false, refusal: 'too-old', explanation: bothWays },
    );
  }
});

test('a caller is refused if it does not understand the cluster version', () => {
  assert.deepEqual(
    checkHello(hello, member(n1, highest + 1), () => true),
    {
      accepted: false,
      refusal: 'too-old',
      explanation: `its release is too old for this cluster, which has version ${highest + 1}; upgrade it`,
    },
  );
});

test('a member that is too old learns the version, in the field that its release prints', () => {
  const reply = encodeHelloReply(member(n1, highest + 1), 'too-old', false);
  assert.partialDeepStrictEqual(wire.HelloReply.decode(reply), {
    status: wire.HelloReply_Status.UNSUPPORTED_VERSION,
    protocolVersion: highest + 1,
  });
  assert.equal(
    checkHelloReply(reply, member(n2, 7), n1)?.message,
    `its cluster has version ${highest + 1}, and this release understands up to ${highest}; upgrade this member`,
  );
});

test('nothing is sent to a peer that is too old, whatever it replies', () => {
  const accepted = encodeHelloReply(member(n1, 7), null, false);
  assert.equal(checkHelloReply(accepted, member(n2, 7), n1), null);
  assert.match(
    checkHelloReply(accepted, member(n2, highest + 1), n1)?.message ?? '',
    /too old for this cluster/,
  );
  for (const refusal of [null, 'unconfirmed', 'unknown-sender'] as const) {
    const reply = wire.HelloReply.decode(encodeHelloReply(member(n1, 7), refusal, false));
    for (const clusterVersionMax of oldVersions) {
      const oldReply = wire.HelloReply.encode({ ...reply, clusterVersionMax }).finish();
      assert.deepEqual(checkHelloReply(oldReply, member(n2, 7), n1), {
        message: bothWays,
        reason: { kind: 'incompatible' },
      });
    }
  }
});
