import { createHash } from 'node:crypto';
import { chainPrefix } from '../format/object-name.ts';
import type { BackupReader, Moment } from './backup-reader.ts';
import type { ReplayObserver } from './replay.ts';
import type { ScratchStore } from './scratch-store.ts';

/** The state at a moment of a continuous backup. Nothing is downloaded until its content is read. */
export class MomentSource implements AsyncDisposable {
  readonly kind = 'moment';
  readonly reader: BackupReader;
  readonly moment: Moment;
  readonly name: string;
  readonly clusterId: bigint;
  /** Depends on the moment, but not on how it was named or from which snapshot it is reached. */
  readonly digest: string;
  readonly #observer: ReplayObserver;
  #scratchStore: ScratchStore | null = null;

  constructor(reader: BackupReader, moment: Moment, observer: ReplayObserver) {
    const { chain, point, rest } = moment;
    const identity = [chainPrefix(chain), point.index, point.link, rest?.revision].join(' ');
    this.reader = reader;
    this.moment = moment;
    this.name = reader.source.bucket.url;
    this.clusterId = chain.clusterId;
    this.digest = createHash('sha256').update(identity).digest('hex');
    this.#observer = observer;
  }

  async *content(): AsyncGenerator<Uint8Array, void> {
    const { store } = (this.#scratchStore ??= await this.reader.openStore(this.moment, this.#observer));
    const totalBytes = store.sizeInUseBytes;
    const snapshot = store.openSnapshot();
    try {
      let bytes = 0;
      for await (const chunk of snapshot.backupStream()) {
        this.reader.source.signal?.throwIfAborted();
        this.#observer.progress((bytes += chunk.length) / totalBytes, 'reading the state');
        yield chunk;
      }
    } finally {
      snapshot.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const scratchStore = this.#scratchStore;
    this.#scratchStore = null;
    await scratchStore?.close();
  }
}
