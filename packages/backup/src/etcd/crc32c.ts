/** Castagnoli's polynomial with its bits reversed. Node.js has only the CRC-32 of zlib, which uses another. */
const polynomial = 0x82f63b78;

/** Eight tables of 256 entries. Table N has the CRC of a byte with N zero bytes after it. */
const table = new Int32Array(8 * 256);
for (let at = 0; at < table.length; at++) {
  let crc = at < 256 ? at : (table[at - 256] as number);
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? polynomial : 0);
  table[at] = crc;
}

/** The CRC-32C of `bytes`, which continues `previous`. It takes eight bytes a step ("slicing by 8"). */
export function crc32c(bytes: Uint8Array, previous = 0): number {
  let crc = ~previous;
  let at = 0;
  // A view costs more than it saves on a few bytes.
  if (bytes.length >= 64) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (const last = bytes.length - 8; at <= last; at += 8) {
      const low = crc ^ view.getInt32(at, true);
      const high = view.getInt32(at + 4, true);
      crc =
        (table[1792 + (low & 0xff)] as number) ^
        (table[1536 + ((low >>> 8) & 0xff)] as number) ^
        (table[1280 + ((low >>> 16) & 0xff)] as number) ^
        (table[1024 + (low >>> 24)] as number) ^
        (table[768 + (high & 0xff)] as number) ^
        (table[512 + ((high >>> 8) & 0xff)] as number) ^
        (table[256 + ((high >>> 16) & 0xff)] as number) ^
        (table[high >>> 24] as number);
    }
  }
  for (; at < bytes.length; at++) crc = (crc >>> 8) ^ (table[(crc ^ (bytes[at] as number)) & 0xff] as number);
  return ~crc >>> 0;
}
