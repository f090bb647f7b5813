import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError, type QuorateClient } from '@quorate/client';

/** So long that only a failing test reaches it, even on a busy machine. */
const deadlineMs = 300_000;
const pauseMs = 50;

/** A probe throws this error to end the wait at once. */
export class HopelessError extends Error {
  override readonly name = 'HopelessError';
}

/**
 * Retries `probe` until it resolves, and returns the result. While it rejects, for example by an assertion, it is
 * called again. At the deadline, this function throws an error with the last reason.
 */
export async function eventually<T>(what: string, probe: () => Promise<T> | T): Promise<T> {
  const giveUpMs = performance.now() + deadlineMs;
  for (;;) {
    try {
      return await probe();
    } catch (error) {
      if (error instanceof HopelessError) {
        throw error;
      }
      if (performance.now() > giveUpMs) {
        throw new Error(`not within ${deadlineMs} ms: ${what}`, { cause: error });
      }
    }
    await sleep(pauseMs);
  }
}

/** Asserts that `work` rejects with an error whose `code` is one of `codes`, and returns that code. */
export async function rejectsWithCode(work: Promise<unknown>, ...codes: readonly string[]): Promise<string> {
  try {
    await work;
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : `no code: ${String(error)}`;
    assert(codes.includes(code), `expected ${codes.join(' or ')}, got ${code}: ${String(error)}`);
    return code;
  }
  return assert.fail(`expected ${codes.join(' or ')}, but it succeeded`);
}

/**
 * Puts a key until that is acknowledged. It retries a put with an unknown outcome, which the client must not do. Other
 * errors are thrown.
 */
export async function putUntilAcknowledged(client: QuorateClient, key: string, value: string): Promise<void> {
  await eventually('the put is acknowledged', async () => {
    try {
      await client.put(key, value);
    } catch (error) {
      const isRepeatable = error instanceof QuorateError && error.code === 'unknown-outcome';
      throw isRepeatable ? error : new HopelessError('the put failed', { cause: error });
    }
  });
}
