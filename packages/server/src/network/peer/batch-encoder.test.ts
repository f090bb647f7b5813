import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Entry, type Message, toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { BatchEncoder } from './batch-encoder.ts';
import { encodeFrame, payloadMaxBytes } from './frame.ts';
import { encodeBatch } from './message-codec.ts';

function entry(index: number, byte: number): Entry {
  return { kind: 'command', index: toLogIndex(index), term: toTerm(2), data: Uint8Array.of(byte) };
}

const first = entry(5, 1);
const append = {
  type: 'append-request',
  from: toMemberId(1n),
  to: toMemberId(2n),
  term: toTerm(2),
  previousIndex: toLogIndex(4),
  previousTerm: toTerm(1),
  entries: [first],
  commit: toLogIndex(3),
} as const;

test('the same append for another follower is not encoded again', () => {
  const encoder = new BatchEncoder(payloadMaxBytes);
  assert.equal(
    encoder.encode([append]),
    encoder.encode([{ ...append, to: toMemberId(3n), entries: [first] }]),
  );
});

test('a batch that differs in anything from the last one gets its own bytes', () => {
  const { from, to, term, commit } = append;
  const others: readonly (readonly Message[])[] = [
    [{ ...append, term: toTerm(3) }],
    [{ ...append, previousIndex: toLogIndex(3) }],
    [{ ...append, previousTerm: toTerm(2) }],
    [{ ...append, commit: toLogIndex(4) }],
    [{ ...append, entries: [] }],
    [{ ...append, entries: [entry(5, 2)] }],
    [{ ...append, entries: [first, entry(6, 1)] }],
    [append, append],
    [{ type: 'heartbeat-request', from, to, term, commit, round: 1 }],
  ];
  const encoder = new BatchEncoder(payloadMaxBytes);
  for (const messages of others.flatMap((other) => [[append], other])) {
    const { header, payload } = encoder.encode(messages);
    assert.deepEqual(Buffer.concat([header, payload]), encodeFrame('batch', encodeBatch(messages)));
  }
});
