import type { Author, BatchedWrite, PutManyRequest, SessionStamp } from '@quorate/protocol';

const noBytes = new Uint8Array(0);

/** Converts the puts into equivalent batched writes. Missing items of a short list count as zero or empty. */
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
