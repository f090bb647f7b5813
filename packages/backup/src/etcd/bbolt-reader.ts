import type { BboltFile } from './bbolt-file.ts';
import {
  branchElement,
  bucketFlag,
  bucketHeader,
  elementBytes,
  leafElement,
  pageHeader,
  pageTypes,
} from './bbolt-layout.ts';
import { unfitEtcdFile } from './etcd-file-errors.ts';

/** A row of a bucket. Its bytes are views of its page, and keep that in memory. */
export type BboltRow = { readonly key: Buffer; readonly value: Buffer; readonly isBucket: boolean };

/** A branch of bbolt has at least two children, so no real tree is as deep. */
const depthMax = 32;
/** A page with its overflow pages. bbolt leaves up to four rows in one, however large they are. */
const nodeMaxBytes = 128 * 1024 * 1024;
/** So many children of a branch are read at the same time. */
const readAheadPages = 64;
/** Children whose starts are at most this far apart are read with one call. */
const neighbourMaxBytes = 32 * 1024;

/** The rows of the root bucket, whose values `readBucket` takes. */
export function readRoot(file: BboltFile): AsyncGenerator<readonly BboltRow[], void> {
  return new TreeWalk(file).pages([file.meta.rootPage], 0);
}

/**
 * The rows of a bucket in the order of their keys, one leaf at a time. `bucket` is its value in its parent. Rejects with a
 * StorageError. No byte of the file is yielded twice, so the time is in proportion to the size, whatever the file has.
 */
export async function* readBucket(
  file: BboltFile,
  bucket: Buffer,
): AsyncGenerator<readonly BboltRow[], void> {
  if (bucket.length < bucketHeader.bytes) throw file.damaged('a bucket has no header');
  const walk = new TreeWalk(file);
  const root = readPageId(bucket, bucketHeader.rootAt);
  if (root === 0) yield walk.leaf(bucket.subarray(bucketHeader.bytes), 'the page inside a bucket');
  else yield* walk.pages([root], 0);
}

class TreeWalk {
  readonly #file: BboltFile;
  /** A bit for each page. */
  readonly #reached: Uint8Array;
  #lastKey: Buffer | null = null;
  /** The length of the last leaf in pages, which is the guess for the next one. */
  #guessedPages = 1;

  constructor(file: BboltFile) {
    this.#file = file;
    this.#reached = new Uint8Array(Math.ceil(file.meta.pageCount / 8));
  }

  async *pages(ids: readonly number[], depth: number): AsyncGenerator<readonly BboltRow[], void> {
    if (depth > depthMax) throw this.#file.damaged(`its pages are nested more than ${depthMax} deep`);
    const { pageBytes } = this.#file.meta;
    const step = Math.ceil((readAheadPages * neighbourMaxBytes) / Math.max(pageBytes, neighbourMaxBytes));
    for (let at = 0; at < ids.length; at += step) {
      for (const [id, start] of await this.#readStarts(ids.slice(at, at + step))) {
        const count = this.#claim(id, start);
        const page =
          count * pageBytes <= start.length
            ? start.subarray(0, count * pageBytes)
            : await this.#file.readPages(id, count);
        if (page.readUInt16LE(pageHeader.typeAt) === pageTypes.branch) {
          yield* this.pages(this.#children(page, `page ${id}`), depth + 1);
        } else {
          this.#guessedPages = Math.min(count, Math.ceil(neighbourMaxBytes / pageBytes));
          yield this.leaf(page, `page ${id}`);
        }
      }
    }
  }

  leaf(page: Buffer, name: string): readonly BboltRow[] {
    if (page.length < pageHeader.bytes || page.readUInt16LE(pageHeader.typeAt) !== pageTypes.leaf) {
      throw this.#file.damaged(`${name} is not a page of a tree`);
    }
    const rows: BboltRow[] = [];
    const elementsEnd = this.#elementsEnd(page, name);
    let end = elementsEnd;
    for (let at: number = pageHeader.bytes; at < elementsEnd; at += elementBytes) {
      const keyAt = at + page.readUInt32LE(at + leafElement.offsetAt);
      if (keyAt < end) throw this.#file.damaged(`the rows of ${name} overlap`);
      const valueAt = keyAt + page.readUInt32LE(at + leafElement.keyBytesAt);
      end = valueAt + page.readUInt32LE(at + leafElement.valueBytesAt);
      if (end > page.length) throw this.#file.damaged(`a row of ${name} reaches beyond the page`);
      const key = page.subarray(keyAt, valueAt);
      if (this.#lastKey !== null && Buffer.compare(this.#lastKey, key) >= 0) {
        throw this.#file.damaged(`the keys of ${name} are out of order`);
      }
      this.#lastKey = key;
      const isBucket = (page.readUInt32LE(at + leafElement.flagsAt) & bucketFlag) !== 0;
      rows.push({ key, value: page.subarray(valueAt, end), isBucket });
    }
    return rows;
  }

  #children(page: Buffer, name: string): readonly number[] {
    const ids: number[] = [];
    const end = this.#elementsEnd(page, name);
    for (let at: number = pageHeader.bytes; at < end; at += elementBytes) {
      ids.push(readPageId(page, at + branchElement.childAt));
    }
    if (ids.length === 0) throw this.#file.damaged(`${name} is a branch without children`);
    return ids;
  }

  #elementsEnd(page: Buffer, name: string): number {
    const end = pageHeader.bytes + page.readUInt16LE(pageHeader.countAt) * elementBytes;
    if (end > page.length) throw this.#file.damaged(`${name} has more rows than fit into it`);
    return end;
  }

  /** Reads at least the first page of each id. A read for each in turn would take most of the time of an import. */
  async #readStarts(ids: readonly number[]): Promise<readonly (readonly [number, Buffer])[]> {
    const { pageBytes, pageCount } = this.#file.meta;
    const runs: { first: number; last: number; ids: number[] }[] = [];
    for (const id of ids) {
      if (id < 2 || id >= pageCount) {
        throw this.#file.damaged(`it points to page ${id}, and its data is in pages 2 to ${pageCount - 1}`);
      }
      const run = runs.at(-1);
      if (run !== undefined && id > run.last && (id - run.last) * pageBytes <= neighbourMaxBytes) {
        run.last = id;
        run.ids.push(id);
      } else {
        runs.push({ first: id, last: id, ids: [id] });
      }
    }
    const reads = runs.map(async ({ first, last, ids: members }) => {
      const bytes = await this.#file.readPages(first, Math.min(last + this.#guessedPages, pageCount) - first);
      return members.map((id) => [id, bytes.subarray((id - first) * pageBytes)] as const);
    });
    // The file must not be closed while a read is under way.
    await Promise.allSettled(reads);
    return (await Promise.all(reads)).flat();
  }

  /** Checks a page's header, marks the page and its overflow pages as reached, and returns their number. */
  #claim(id: number, start: Buffer): number {
    const { pageBytes, pageCount } = this.#file.meta;
    if (readPageId(start, pageHeader.idAt) !== id) throw this.#file.damaged(`page ${id} has another number`);
    const count = 1 + start.readUInt32LE(pageHeader.overflowAt);
    if (id + count > pageCount) throw this.#file.damaged(`page ${id} reaches beyond the last page`);
    if (count * pageBytes > nodeMaxBytes) {
      const advice = 'Delete values of more than 16 MiB in etcd, and compact its history';
      throw unfitEtcdFile(this.#file.path, `page ${id} has ${count * pageBytes} bytes`, advice);
    }
    for (let page = id; page < id + count; page++) {
      const [at, bit] = [Math.floor(page / 8), 1 << (page % 8)];
      const bits = this.#reached[at] as number;
      if ((bits & bit) !== 0) throw this.#file.damaged(`page ${page} is reached twice, as in a circle`);
      this.#reached[at] = bits | bit;
    }
    return count;
  }
}

/** Not exact beyond 2^53, which is outside of every file. */
function readPageId(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at + 4) * 0x1_0000_0000 + bytes.readUInt32LE(at);
}
