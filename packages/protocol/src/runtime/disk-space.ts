import type { StatsFs } from 'node:fs';

/** The space on the disk of a directory. */
export type Space = { readonly freeBytes: number; readonly sizeBytes: number };

/** The result of `statfs`. Node.js 22 and early versions of 24 have no `frsize`. */
type BlockCounts = Pick<StatsFs, 'bavail' | 'blocks' | 'bsize'> & { readonly frsize?: number };

/**
 * Blocks are counted in units of `frsize`. `bsize` is the preferred I/O size: the same on most file systems, but 256
 * times as large on a directory that Docker Desktop shares.
 *
 * Null if the file system reports no size, as ramfs and some FUSE mounts do. Their zero free blocks do not mean a full disk.
 */
export function toSpace({ bavail, blocks, bsize, frsize = 0 }: BlockCounts): Space | null {
  if (blocks === 0) return null;
  const blockBytes = frsize > 0 ? frsize : bsize;
  return { freeBytes: bavail * blockBytes, sizeBytes: blocks * blockBytes };
}
