import { setTimeout } from 'node:timers/promises';
import type { Engine } from '@quorate/kv';

/** A script that opens a store for a few calls ends before this time, and so does not read the whole store. */
const embeddedDelayMs = 2000;

/** When and whether a member reads its engine's files into the page cache. `memoryBytes` is the limit of the process. */
export function preloadOptions(
  isEmbedded: boolean,
  memoryBytes: number,
): Parameters<NonNullable<Engine['preload']>>[0] {
  return {
    delayMs: isEmbedded ? embeddedDelayMs : 0,
    sleep: async (ms, signal) => setTimeout(ms, undefined, { ref: false, signal }),
    // Node.js overlooks the limits of a parent cgroup, which `memoryBytes` includes.
    availableBytes: () => Math.min(process.availableMemory(), memoryBytes - process.memoryUsage.rss()),
  };
}
