import type { StoreSnapshot } from '../snapshot/store-snapshot.ts';

/** Returns chunks as a file reader does, which reuses its buffer. */
export async function* asSource(chunks: Iterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for (const chunk of chunks) {
    // The buffer is overwritten after each chunk, which finds code that keeps a part of a chunk.
    const lent = chunk.slice();
    yield lent;
    lent.fill(0xa5);
  }
}

export async function noPause(): Promise<void> {
  await Promise.resolve();
}

/** Reads all of a snapshot, and closes it. */
export function chunksOf(snapshot: StoreSnapshot): readonly Uint8Array[] {
  try {
    return [...snapshot.chunks()];
  } finally {
    snapshot.close();
  }
}
