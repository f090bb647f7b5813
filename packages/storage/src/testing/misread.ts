import type { DiskFault, DiskOperation, Misreading } from './memory-disk.ts';

/** The read returns zeros from this position of the file on. */
export function zerosFrom(start: number): Misreading {
  return (_inode, target, position) => target.fill(0, Math.max(start - position, 0));
}

/** The read returns the bytes that lie `distance` bytes from the requested position. */
export function shiftedBy(distance: number): Misreading {
  return (inode, target, position) => {
    target.fill(0, inode.read(target, Math.max(position + distance, 0)));
  };
}

/** A fault of one read, for `MemoryDisk.fault`. */
export class Misread {
  /** Whether the disk has reached this read. */
  isDone = false;
  readonly #misread: Misreading;
  readonly #directory: string;
  #readsLeft: number;

  /** The fault hits the `number`th read from now on. Only reads of files below `directory` count. */
  constructor(number: number, misread: Misreading, directory = '/') {
    this.#readsLeft = number;
    this.#misread = misread;
    this.#directory = directory;
  }

  readonly fault = ({ kind, path }: DiskOperation): DiskFault | null => {
    if (kind !== 'read' || !path.startsWith(this.#directory)) return null;
    this.#readsLeft -= 1;
    if (this.#readsLeft !== 0) return null;
    this.isDone = true;
    return { kind: 'misread', misread: this.#misread };
  };
}
