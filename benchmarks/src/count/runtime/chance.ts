import crypto from 'node:crypto';
import { seededRandom } from '@quorate/raft/testing';

/** Replaces the random numbers that decide timeouts, jitter and the lengths of ids. */
export function replaceChance(seed: number): void {
  const fractions = seededRandom(seed, 'fractions');
  const bytes = seededRandom(seed, 'bytes');
  Math.random = () => fractions.fraction();
  Object.assign(crypto, {
    randomBytes: (length: number) => Buffer.from(Array.from({ length }, () => bytes.integer(256))),
  });
}
