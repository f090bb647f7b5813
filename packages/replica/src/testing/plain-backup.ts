import assert from 'node:assert/strict';
import {
  BackupError,
  type Bucket,
  linkAfter,
  type Mark,
  objectName,
  readSegment,
  type Sealer,
  type Span,
} from '@quorate/backup/internal';
import { readCatalog } from '@quorate/backup/internal';
import { BackupReader, type BackupSource, type ChainFilter } from '@quorate/backup/internal/reader';
import { MemoryEngine, Store } from '@quorate/kv';
import { SnapshotFileDecoder } from '@quorate/storage';

/** Only puts one byte for the key before the content, so it needs no thread and no randomness. */
export function plainSealer(key = 0): Sealer {
  return {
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

/** Restores a span from `snapshot` to its end, and checks the links and the marks. `visit` sees the store at each mark. */
export async function restoreSpan(
  source: { readonly bucket: Bucket; readonly sealer: Sealer },
  { segments }: Span,
  snapshot: Span['start'],
  visit: (store: Store, mark: Mark) => void = () => undefined,
): Promise<Store> {
  const name = objectName(snapshot);
  async function* chunks(): AsyncGenerator<Uint8Array, void> {
    const decoder = new SnapshotFileDecoder(name);
    for await (const bytes of source.sealer.open(name, source.bucket.read(name))) yield* decoder.push(bytes);
    decoder.expectEnd();
  }
  const store = Store.open(new MemoryEngine());
  await store.install(chunks(), async () => undefined);
  assert.deepEqual([store.appliedIndex, store.revision], [snapshot.index, snapshot.revision], name);
  visit(store, snapshot);
  let { link } = snapshot;
  for (const object of segments) {
    if (object.index <= store.appliedIndex) continue;
    const { entries, marks } = await readSegment(source, object);
    const applied = entries.slice(0, store.appliedIndex + 1 - object.firstIndex);
    assert.equal(
      linkAfter(object.previousLink, applied),
      link,
      `${objectName(object)} follows what is before it`,
    );
    link = object.link;
    for (const mark of marks.filter(({ index }) => index > store.appliedIndex)) {
      store.apply(entries.slice(0, mark.index + 1 - object.firstIndex));
      assert.equal(store.revision, mark.revision, `the revision at entry ${mark.index}`);
      visit(store, mark);
    }
    assert(
      marks.every(({ wallMs }, at) => wallMs >= (marks[at - 1]?.wallMs ?? 0)),
      'marks never go back',
    );
  }
  return store;
}

/** The production reader, with its scratch stores in memory. It needs no turn of the event loop. */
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
