import type { SegmentTimeMark } from '@quorate/backup';
import { toLogIndex } from '@quorate/raft';
import { crc32, type FileSystem } from '@quorate/storage';
import type { Driver } from '../driver/driver.ts';

type CutPoint = { readonly index: number; readonly term: number; readonly revision: number };

const fileName = 'backup-cuts';
const pointBytes = 24;
const pointsMax = 1_024;

/**
 * Keeps the revisions at some entries of a long backlog, in a file of the data directory. A segment can only end where
 * the revision is known, and the log has no revisions. Without these cut points, a restarted member would have to put
 * its whole backlog into one segment.
 */
export class CutPoints {
  readonly #driver: Driver;
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  #points: CutPoint[] = [];
  #isLoaded = false;

  constructor(driver: Driver, fileSystem: FileSystem, directory: string) {
    this.#driver = driver;
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  get lastIndex(): number {
    return this.#points.at(-1)?.index ?? 0;
  }

  /** Adds a point at the last applied entry, and forgets the points that the log has dropped. Durable on return. */
  async add(): Promise<void> {
    const { store, log } = this.#driver;
    const point = { index: store.appliedIndex, term: store.appliedTerm, revision: store.revision };
    await this.#load();
    if (point.index <= this.lastIndex) return;
    this.#points = [...this.#points.filter(({ index }) => index >= log.firstIndex), point].slice(-pointsMax);
    const path = `${this.#directory}/${fileName}`;
    if (await this.#has(`${fileName}.tmp`)) await this.#fileSystem.remove(`${path}.tmp`);
    const file = await this.#fileSystem.open(`${path}.tmp`, 'create');
    try {
      await file.write(encode(this.#points), 0);
      await file.sync();
    } finally {
      await file.close();
    }
    await this.#fileSystem.rename(`${path}.tmp`, path);
    await this.#fileSystem.syncDirectory(this.#directory);
  }

  /**
   * Divides the marks after the entry `fromIndex` at the points. Each part keeps the timestamps of the mark that it
   * came from.
   */
  async divide(fromIndex: number, marks: readonly SegmentTimeMark[]): Promise<SegmentTimeMark[]> {
    await this.#load();
    const parts = this.#points.flatMap(({ index, term, revision }) => {
      const whole = index > fromIndex ? marks.find((mark) => mark.index >= index) : undefined;
      if (whole === undefined || whole.index === index) return [];
      return this.#driver.core.termAt(toLogIndex(index)) === term ? { ...whole, index, revision } : [];
    });
    return [...parts, ...marks].sort((a, b) => a.index - b.index);
  }

  async #load(): Promise<void> {
    if (!this.#isLoaded && (await this.#has(fileName))) {
      const file = await this.#fileSystem.open(`${this.#directory}/${fileName}`, 'read');
      try {
        const bytes = new Uint8Array(Math.min(await file.size(), 4 + pointsMax * pointBytes));
        await file.read(bytes, 0);
        if (!this.#isLoaded) this.#points = decode(bytes);
      } finally {
        await file.close();
      }
    }
    this.#isLoaded = true;
  }

  async #has(name: string): Promise<boolean> {
    return (await this.#fileSystem.list(this.#directory)).includes(name);
  }
}

/** A CRC-32 of the rest, and three u64 for each point. */
function encode(points: readonly CutPoint[]): Uint8Array {
  const bytes = new Uint8Array(4 + points.length * pointBytes);
  const view = new DataView(bytes.buffer);
  const numbers = points.flatMap(({ index, term, revision }) => [index, term, revision]);
  for (const [at, value] of numbers.entries()) view.setBigUint64(4 + 8 * at, BigInt(value), true);
  view.setUint32(0, crc32(bytes.subarray(4)), true);
  return bytes;
}

/** A damaged file has no points. At worst the chain is then given up, which is reported. */
function decode(bytes: Uint8Array): CutPoint[] {
  const view = new DataView(bytes.buffer);
  if (bytes.length % pointBytes !== 4 || view.getUint32(0, true) !== crc32(bytes.subarray(4))) return [];
  return Array.from({ length: (bytes.length - 4) / pointBytes }, (_, at) => {
    const field = (offset: number): number => Number(view.getBigUint64(4 + at * pointBytes + offset, true));
    return { index: field(0), term: field(8), revision: field(16) };
  });
}
