import assert from 'node:assert/strict';
import {
  bboltMagic,
  bboltVersion,
  branchElement,
  bucketFlag,
  bucketHeader,
  elementBytes,
  keyMaxBytes,
  leafElement,
  metaChecksum,
  metaPage,
  pageHeader,
  pageTypes,
} from './bbolt-layout.ts';

/** Page 2 is an empty list of free pages. Without a list, bbolt would read the whole file to find them. */
const freelistPage = 2;
const headPages = 3;

/**
 * A node takes overflow pages until it has so many elements, which wastes little space on values of a few KiB. bbolt does
 * not split such a node. It rewrites a node for each change, so a leaf stops growing at `leafMaxBytes`.
 */
const elementsMin = 4;
const leafMaxBytes = 64 * 1024;

/** In a leaf, a key with its value. In a branch, the first key below a child, with no value. */
type Element = { readonly key: Uint8Array; readonly value: Uint8Array; readonly child: number };

/** The node that is being filled at one height of a tree. */
type Node = { elements: Element[]; bytes: number };

const noValue = new Uint8Array(0);

/**
 * Writes a bbolt database from sorted rows, one bucket after the other. It fills the leaves in order and builds the branches
 * above them, so it holds only one node of each height. The file is the result of `finish`, followed by all that `take`
 * has returned.
 */
export class BboltWriter {
  readonly #pageBytes: number;
  readonly #roots = new Map<string, number>();
  /** The leaf comes first. */
  #nodes: Node[] = [];
  #lastKey: Uint8Array = noValue;
  /** The pages from here on are those of the root bucket, whose values are buckets. */
  #rootBucketPage = Infinity;
  #nextPage = headPages;
  #finished: { readonly id: number; readonly isLeaf: boolean; readonly node: Node }[] = [];
  #finishedBytes = 0;

  /** `pageBytes` is a power of two from 512 to 65,536. */
  constructor(pageBytes = 4096) {
    this.#pageBytes = pageBytes;
  }

  /** The size of the result of `finish`. */
  get headBytes(): number {
    return headPages * this.#pageBytes;
  }

  /** The size of what `take` would return. */
  get readyBytes(): number {
    return this.#finishedBytes;
  }

  /** Adds a row to the current bucket. Keys must ascend, and the bytes must not change later. */
  put(key: Uint8Array, value: Uint8Array): void {
    assert(key.length <= keyMaxBytes, 'a key is too long for bbolt');
    assert(Buffer.compare(this.#lastKey, key) < 0, 'the keys of a bucket ascend');
    this.#lastKey = key;
    this.#add(0, { key, value, child: 0 });
  }

  /** Makes a bucket of the rows since the last call. Buckets may come in any order. */
  endBucket(name: string): void {
    assert(!this.#roots.has(name), 'each bucket is written once');
    this.#roots.set(name, this.#endTree());
  }

  /** Ends the database, and returns its first pages. Call `take` once more. */
  finish(): Uint8Array {
    this.#rootBucketPage = this.#nextPage;
    for (const [name, root] of [...this.#roots].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
      const value = Buffer.alloc(bucketHeader.bytes);
      value.writeBigUInt64LE(BigInt(root), bucketHeader.rootAt);
      this.put(Buffer.from(name), value);
    }
    return encodeHead(this.#pageBytes, this.#endTree(), this.#nextPage);
  }

  /** The pages that were completed since the last call. */
  take(): Uint8Array {
    const bytes = Buffer.alloc(this.#finishedBytes);
    let at = 0;
    for (const { id, isLeaf, node } of this.#finished) {
      const pages = this.#pagesOf(node.bytes);
      const page = bytes.subarray(at, at + pages * this.#pageBytes);
      writeHeader(page, id, isLeaf ? pageTypes.leaf : pageTypes.branch, node.elements.length, pages - 1);
      writeElements(page, node.elements, isLeaf, id >= this.#rootBucketPage ? bucketFlag : 0);
      at += page.length;
    }
    this.#finished = [];
    this.#finishedBytes = 0;
    return bytes;
  }

  #add(height: number, element: Element): void {
    const node = (this.#nodes[height] ??= nodeOf([]));
    const bytes = sizeOf(element);
    const isLarge = height === 0 && node.elements.length > 0 && node.bytes + bytes > leafMaxBytes;
    const fits = this.#pagesOf(node.bytes + bytes) === this.#pagesOf(node.bytes);
    if (fits || (node.elements.length < elementsMin && !isLarge)) {
      node.elements.push(element);
      node.bytes += bytes;
      return;
    }
    // bbolt panics when it deletes below a branch with a single child. So a new branch begins with two.
    const carried = height === 0 ? [] : node.elements.splice(-1);
    this.#nodes[height] = nodeOf([...carried, element]);
    this.#addToParent(height, nodeOf(node.elements));
  }

  #addToParent(height: number, node: Node): void {
    const key = node.elements[0]?.key;
    assert(key !== undefined, 'only a root is empty');
    this.#add(height + 1, { key, value: noValue, child: this.#complete(height, node) });
  }

  /** Returns the page of the tree's root. */
  #endTree(): number {
    for (let height = 0; ; height += 1) {
      const node = this.#nodes[height] ?? nodeOf([]);
      if (height + 1 < this.#nodes.length) {
        this.#addToParent(height, node);
        continue;
      }
      this.#nodes = [];
      this.#lastKey = noValue;
      return this.#complete(height, node);
    }
  }

  /** Returns the node's page. */
  #complete(height: number, node: Node): number {
    const id = this.#nextPage;
    const pages = this.#pagesOf(node.bytes);
    this.#nextPage += pages;
    this.#finished.push({ id, isLeaf: height === 0, node });
    this.#finishedBytes += pages * this.#pageBytes;
    return id;
  }

  #pagesOf(bytes: number): number {
    return Math.ceil(bytes / this.#pageBytes);
  }
}

function sizeOf({ key, value }: Element): number {
  return elementBytes + key.length + value.length;
}

function nodeOf(elements: Element[]): Node {
  return { elements, bytes: elements.reduce<number>((sum, next) => sum + sizeOf(next), pageHeader.bytes) };
}

function writeHeader(page: Buffer, id: number, type: number, count: number, overflow: number): void {
  page.writeUIntLE(id, pageHeader.idAt, 6);
  page.writeUInt16LE(type, pageHeader.typeAt);
  page.writeUInt16LE(count, pageHeader.countAt);
  page.writeUInt32LE(overflow, pageHeader.overflowAt);
}

function writeElements(page: Buffer, elements: readonly Element[], isLeaf: boolean, flags: number): void {
  let at: number = pageHeader.bytes;
  let dataAt = at + elements.length * elementBytes;
  for (const { key, value, child } of elements) {
    const layout = isLeaf ? leafElement : branchElement;
    page.writeUInt32LE(dataAt - at, at + layout.offsetAt);
    page.writeUInt32LE(key.length, at + layout.keyBytesAt);
    if (isLeaf) {
      page.writeUInt32LE(flags, at + leafElement.flagsAt);
      page.writeUInt32LE(value.length, at + leafElement.valueBytesAt);
    } else {
      page.writeUIntLE(child, at + branchElement.childAt, 6);
    }
    page.set(key, dataAt);
    page.set(value, dataAt + key.length);
    at += elementBytes;
    dataAt += key.length + value.length;
  }
}

/** Both meta pages, which name the same root, and the list of free pages. */
function encodeHead(pageBytes: number, root: number, pageCount: number): Uint8Array {
  const head = Buffer.alloc(headPages * pageBytes);
  for (const id of [0, 1]) {
    const page = head.subarray(id * pageBytes);
    writeHeader(page, id, pageTypes.meta, 0, 0);
    const meta = page.subarray(pageHeader.bytes);
    meta.writeUInt32LE(bboltMagic, metaPage.magicAt);
    meta.writeUInt32LE(bboltVersion, metaPage.versionAt);
    meta.writeUInt32LE(pageBytes, metaPage.pageSizeAt);
    meta.writeBigUInt64LE(BigInt(root), metaPage.rootAt);
    meta.writeBigUInt64LE(BigInt(freelistPage), metaPage.freelistAt);
    meta.writeBigUInt64LE(BigInt(pageCount), metaPage.pageCountAt);
    // bbolt writes transaction N to page N modulo 2.
    meta.writeBigUInt64LE(BigInt(id), metaPage.transactionAt);
    meta.writeBigUInt64LE(metaChecksum(meta), metaPage.checksumAt);
  }
  writeHeader(head.subarray(freelistPage * pageBytes), freelistPage, pageTypes.freelist, 0, 0);
  return head;
}
