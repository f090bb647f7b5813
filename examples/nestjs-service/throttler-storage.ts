import type { ThrottlerStorage } from '@nestjs/throttler';
import type { QuorateClient } from 'quorate';

/** `endMs` is the end of the window, or of the block if `hits` is above the limit. */
type Count = { hits: number; endMs: number };

/**
 * A storage for `@nestjs/throttler`, with one limit for all processes. A window begins at a caller's first request, and does
 * not slide. A blocked caller's requests write nothing.
 */
export function throttlerStorage(client: QuorateClient): ThrottlerStorage {
  return {
    increment: (key: string, ttlMs: number, limit: number, blockMs: number, name: string) =>
      client.transact(async (tx) => {
        const counts = client.values<Count>(`throttler/${name}/`).in(tx);
        const stored = await counts.get(key);
        const nowMs = Date.now();
        const old = stored && stored.endMs > nowMs ? stored : { hits: 0, endMs: nowMs + ttlMs };
        const hits = old.hits + 1;
        const endMs = old.hits === limit && blockMs > 0 ? nowMs + blockMs : old.endMs;
        const seconds = Math.ceil((endMs - nowMs) / 1_000);
        if (old.hits <= limit) await counts.put(key, { hits, endMs }, { ttlSeconds: seconds + 1 });
        return {
          totalHits: hits,
          timeToExpire: seconds,
          isBlocked: hits > limit,
          timeToBlockExpire: seconds,
        };
      }),
  };
}
