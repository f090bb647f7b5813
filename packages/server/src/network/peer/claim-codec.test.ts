import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as wire from '@quorate/protocol/peer';
import { decodeCall, encodeCall } from './call-codec.ts';
import { ReceivedClaims } from './claim-codec.ts';
import { greetingMaxBytes } from './frame.ts';
import { encodeHello } from './greeting.ts';
import { decodeBatch, encodeBatch } from './message-codec.ts';

const lineageOf = (id: bigint) => ({ starts: [{ id, term: 2, index: 3, revision: 1 }], isPartial: false });
const first = { id: 9n, index: 3, isCommitted: true, durableCommit: 5, revision: 2, lineage: lineageOf(1n) };
const later = { ...first, durableCommit: 6 };
const reelected = { ...later, lineage: lineageOf(2n) };
const claims = [first, first, later, first, reelected, reelected];
const messages = claims.map((history) => ({ type: 'timeout-now', from: 1n, to: 2n, term: 2, history }));

const sentIn = (batch: Uint8Array) =>
  wire.Batch.decode(batch).messages.map(({ history }) =>
    history?.lineage ? 'all' : history ? 'part' : 'none',
  );

test('a connection carries only the changes of the claim, and every message and call arrives with the whole', () => {
  const received = new ReceivedClaims();
  const batch = encodeBatch(messages);
  assert.deepEqual(sentIn(batch), ['all', 'none', 'part', 'part', 'all', 'none']);
  assert.deepEqual(
    decodeBatch(batch, 1n, 2n, received).map(({ history }) => history),
    claims,
  );
  const call = encodeCall(1, { type: 'ping', history: reelected }, reelected);
  assert.equal(wire.Call.decode(call).history, undefined);
  assert.deepEqual(decodeCall(call, received).request.history, reelected);
});

test('a greeting has room for the longest lineage', () => {
  const most = Number.MAX_SAFE_INTEGER;
  const starts = Array.from({ length: 1000 }, () => ({ id: 1n, term: most, index: most, revision: most }));
  const history = { claim: () => ({ ...first, lineage: { starts, isPartial: true } }) };
  const own = { clusterId: 1n, self: 1n, peerUrl: 'x'.repeat(1000), asOf: 1, history };
  assert(encodeHello(own, 2n, 1n).length < greetingMaxBytes);
});
