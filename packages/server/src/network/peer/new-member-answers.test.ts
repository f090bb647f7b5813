import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as wire from '@quorate/protocol/peer';
import { ManualClock } from '@quorate/replica/testing';
import { until } from '../../testing/until.ts';
import { encodeFrame } from './frame.ts';
import { NewMemberAnswers } from './new-member-answers.ts';
import { PlainLinks } from './peer-links.ts';
import { listenOnLoopback, portOf } from './testing/peer-host.ts';
import { RawPeer } from './testing/raw-peer.ts';

test('a process without data describes itself to 2.0.0, and refuses an earlier release', async () => {
  const links = new PlainLinks(false);
  using answers = new NewMemberAnswers({ clusterId: 7n, hasData: false, links, clock: new ManualClock() });
  await using server = await listenOnLoopback((socket) => answers.accept(socket));
  const replyTo = async (clusterVersionMax: number) => {
    const caller = await RawPeer.dial(portOf(server));
    caller.say(
      encodeFrame('inquiry', wire.Inquiry.encode({ protocolVersion: 1, clusterVersionMax }).finish()),
    );
    await until('the connection has ended', () => caller.ended);
    const { memberId, requiredVersion } = wire.InquiryReply.decode(caller.frames[0].payload);
    return { memberId, requiredVersion };
  };
  assert.deepEqual(await replyTo(7), { memberId: answers.id, requiredVersion: undefined });
  assert.deepEqual(await replyTo(6), { memberId: 0n, requiredVersion: 7 });
});
