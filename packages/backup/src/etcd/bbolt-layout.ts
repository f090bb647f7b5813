// The layout of a bbolt database, which is the container of etcd's data (etcd-io/bbolt, internal/common). Numbers are
// little-endian. Page N begins at N times the page size. A name that ends in `At` is an offset in bytes.

/** The start of each page. A page with overflow pages continues in those that follow it. */
export const pageHeader = { bytes: 16, idAt: 0, typeAt: 8, countAt: 10, overflowAt: 12 } as const;

export const pageTypes = { branch: 1, leaf: 2, meta: 4, freelist: 16 } as const;

/** What follows the header in pages 0 and 1. The valid one with the higher transaction id counts. */
export const metaPage = {
  bytes: 64,
  magicAt: 0,
  versionAt: 4,
  pageSizeAt: 8,
  flagsAt: 12,
  rootAt: 16,
  sequenceAt: 24,
  freelistAt: 32,
  pageCountAt: 40,
  transactionAt: 48,
  checksumAt: 56,
} as const;

export const bboltMagic = 0xed0cdaed;
export const bboltVersion = 2;
/** In place of the freelist's page: the database has none, and bbolt finds the free pages when it opens the file. */
export const noFreelist = 0xffff_ffff_ffff_ffffn;

/** The elements follow the page's header. An element's offset counts from the element itself to its key. */
export const elementBytes = 16;
export const branchElement = { offsetAt: 0, keyBytesAt: 4, childAt: 8 } as const;
/** The value follows the key. */
export const leafElement = { flagsAt: 0, offsetAt: 4, keyBytesAt: 8, valueBytesAt: 12 } as const;
/** The flag of a leaf element whose value is a bucket. */
export const bucketFlag = 1;

/** The value of a bucket. If its root is 0, the bucket's only leaf page follows inside the value. */
export const bucketHeader = { bytes: 16, rootAt: 0, sequenceAt: 8 } as const;

export const keyMaxBytes = 32_768;

/** A snapshot ends with the SHA-256 of all before it. etcd knows by the file's size whether it is there. */
export const trailer = { bytes: 32, alignmentBytes: 512 } as const;

/** The checksum of a meta page: FNV-1a 64 of the bytes in front of it. `meta` begins with the magic number. */
export function metaChecksum(meta: Uint8Array): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of meta.subarray(0, metaPage.checksumAt)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  }
  return hash;
}
