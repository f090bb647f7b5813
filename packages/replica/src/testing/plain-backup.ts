import { BackupError, type Bucket, readCatalog, type Sealer } from '@quorate/backup';
import { BackupReader, type BackupSource, type ChainFilter } from '@quorate/backup/reader';
import { MemoryEngine } from '@quorate/kv';

const noKey = 255;

/**
 * A sealer that only prefixes the content with one byte for the key, so it needs no thread and no randomness. Null
 * stands for a backup in clear.
 */
export function plainSealer(given: number | null = 0): Sealer {
  const key = given ?? noKey;
  return {
    hasKey: given !== null,
    async isEncrypted(name, sealed) {
      for await (const [first] of sealed) if (first !== undefined) return first !== noKey;
      throw new BackupError('damaged', `${name} is empty`);
    },
    async *seal(_name, content) {
      yield Uint8Array.of(key);
      yield* content instanceof Uint8Array ? [content] : content;
    },
    async *open(name, sealed) {
      const pieces: Uint8Array[] = [];
      for await (const piece of sealed) pieces.push(piece);
      const bytes = Buffer.concat(pieces);
      if (bytes[0] !== key) throw new BackupError('key', `${name} has another key`);
      yield bytes.subarray(1);
    },
  };
}

/** The production reader, with its scratch stores in memory. It needs no iteration of the event loop. */
export async function openMemoryReader(
  bucket: Bucket,
  options: ChainFilter & Partial<BackupSource> = {},
): Promise<BackupReader> {
  const nothing = async (): Promise<void> => undefined;
  const openScratch: BackupSource['openScratch'] = async () => ({
    engine: new MemoryEngine(),
    pause: nothing,
    remove: nothing,
  });
  return new BackupReader(
    { bucket, sealer: plainSealer(), openScratch, ...options },
    await readCatalog(bucket),
    options,
  );
}
