import type { RandomStream } from '@quorate/raft/testing';
import {
  type DiskFault,
  type DiskOperation,
  MemoryDisk,
  MemoryFileSystem,
  shiftedBy,
} from '@quorate/storage/testing';
import type { Life } from '../host/life.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';

/** The mean latencies of a disk. They are distributed exponentially. */
export type DiskSpeed = { readonly accessMeanUs: number; readonly syncMeanUs: number };

/** The present faults of a disk. */
export type DiskTrouble = {
  /** Until then no operation ends. */
  stalledUntilUs: number;
  /** Each sync takes this much longer. */
  syncExtraUs: number;
  /** How many of the next syncs fail. */
  failingSyncs: number;
  /** How many of the next writes fail. */
  failingWrites: number;
  /** Whether the next read returns the bytes of another place. */
  misdirectsNextRead: boolean;
};

/** What uses the disk. */
export type DiskProcess = {
  readonly kernel: Kernel;
  readonly life: Life;
  readonly trace: Trace;
  readonly who: string;
  /** Called at the start of each operation. It may kill the process. */
  readonly reached: (operation: DiskOperation['kind']) => void;
};

/** The disk of a host, in simulated time. It remains when a process ends. */
export class SimulatedDisk extends MemoryDisk {
  readonly #speed: DiskSpeed;
  readonly trouble: DiskTrouble = {
    stalledUntilUs: 0,
    syncExtraUs: 0,
    failingSyncs: 0,
    failingWrites: 0,
    misdirectsNextRead: false,
  };

  constructor(speed: DiskSpeed, random: RandomStream) {
    super({ random });
    this.#speed = speed;
  }

  /** Opens the disk for a process. After the end of the process its operations never settle, so its code stops. */
  mount({ kernel, life, trace, who, reached }: DiskProcess): MemoryFileSystem {
    this.fault = ({ kind, path }) => {
      const fault = this.#faultOf(kind);
      if (fault !== null) trace.detail(who, () => `disk: ${kind} ${path}: ${fault.kind}`);
      return fault;
    };
    return new MemoryFileSystem(this, ({ kind, path }) => {
      if (life.alive) reached(kind);
      const { accessMeanUs, syncMeanUs } = this.#speed;
      const isSync = kind === 'sync' || kind === 'sync-directory';
      const meanUs = isSync ? syncMeanUs : accessMeanUs;
      const extraUs = isSync ? this.trouble.syncExtraUs : 0;
      const stallUs = Math.max(0, this.trouble.stalledUntilUs - kernel.nowUs);
      const { promise, resolve } = Promise.withResolvers<void>();
      life.after(stallUs + extraUs + this.random.exponential(meanUs), () => {
        trace.detail(who, () => `disk: ${kind} ${path}`);
        resolve();
      });
      return promise;
    });
  }

  /** Flips a bit of durable data. Returns the file and the position, or null if there is nothing to damage. */
  flipBit(inSnapshot = false, mayHitSegments = false): string | null {
    const files = [...this.files()].filter(({ path }) =>
      inSnapshot ? path.endsWith('.snapshot') : mayHitSegments || !/\/state\/.*segment/.test(path),
    );
    for (const { path, inode } of this.random.shuffled(files)) {
      // A snapshot is complete when it has its name, so no part of it can be a torn write.
      const position = inode.flipBit(this.random, inSnapshot);
      if (position !== null) {
        return `${path} at ${position}`;
      }
    }
    return null;
  }

  #faultOf(kind: DiskOperation['kind']): DiskFault | null {
    const { trouble } = this;
    if (kind === 'sync' && trouble.failingSyncs > 0) {
      trouble.failingSyncs -= 1;
      return { kind: 'fail', code: 'EIO' };
    }
    if (kind === 'write' && trouble.failingWrites > 0) {
      trouble.failingWrites -= 1;
      return { kind: 'fail', code: 'EIO' };
    }
    if (kind === 'read' && trouble.misdirectsNextRead) {
      trouble.misdirectsNextRead = false;
      return { kind: 'misread', misread: shiftedBy(this.random.pick([-512, 512, 4096])) };
    }
    return null;
  }
}
