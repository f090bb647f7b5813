import type { Author, BatchedWrite, PutManyRequest } from '@quorate/protocol';

const noBytes = new Uint8Array(0);

/** The writes of a batch that mean the same as these puts. A list that is too short counts as filled with zeros. */
export function batchedWritesOf(request: PutManyRequest, author?: Author): BatchedWrite[] {
  const { session, firstIncomplete, keys, values, sequences, nonces } = request;
  return keys.map((key, index) => {
    const value = values[index] ?? noBytes;
    const put = { key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    const sequence = sequences[index] ?? 0;
    return {
      session: { session, sequence, firstIncomplete, nonce: nonces[index] ?? 0 },
      operation: { $case: 'put', put },
      author,
    };
  });
}
