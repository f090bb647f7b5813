import type { Author, BatchedWrite, PutManyRequest, SessionStamp } from '@quorate/protocol';

const noBytes = new Uint8Array(0);

/** The writes of a batch that mean the same as these puts. A list that is too short counts as filled with zeros. */
export function batchedWritesOf(request: PutManyRequest, author?: Author): BatchedWrite[] {
  const { session, firstIncomplete, keys, values, sequences, nonces, predecessors } = request;
  return keys.map((key, index) => {
    const value = values[index] ?? noBytes;
    const put = { key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    const sequence = sequences[index] ?? 0;
    const stamp: SessionStamp = { session, sequence, firstIncomplete, nonce: nonces[index] ?? 0 };
    const predecessor = predecessors?.sequences[index] ?? 0;
    if (predecessor !== 0) stamp.predecessors = { sequences: [predecessor] };
    return { session: stamp, operation: { $case: 'put', put }, author };
  });
}
