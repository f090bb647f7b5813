import { type CommandBody, encodeCommand, MemoryEngine, Store, type StoreEntry } from '@quorate/kv';
import type { Command } from '@quorate/protocol';
import { toLogIndex, toTerm } from '@quorate/raft';
import { SnapshotEncoder } from '@quorate/storage';
import type { Bucket } from '../format/bucket.ts';
import { type ChainId, type Mark, newChainName, objectName } from '../format/object-name.ts';
import type { Sealer } from '../format/sealer.ts';
import { encodeSegment, linkAfter, toBackupEntry } from '../format/segment.ts';

export const backupStartMs = Date.parse('2026-01-01T12:00:00Z');

export function putCommand(key: string, value: string, lease = 0n): CommandBody & { $case: 'put' } {
  const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
  return { $case: 'put', put: { key: Buffer.from(key), value: Buffer.from(value), lease, ...flags } };
}

/** Writes a chain without a cluster, with exactly the objects that a test asks for. Entry N is made at second N. */
export class BackupWriter {
  readonly store = Store.open(new MemoryEngine());
  readonly id: ChainId;
  readonly #bucket: Bucket;
  readonly #sealer: Sealer;
  readonly #startMs: number;
  readonly #entries: StoreEntry[] = [];
  readonly #marks: Mark[] = [];
  #shipped = 0;

  constructor(bucket: Bucket, sealer: Sealer, { clusterId = 0xc1n, startMs = backupStartMs } = {}) {
    this.#bucket = bucket;
    this.#sealer = sealer;
    this.#startMs = startMs;
    this.id = { clusterId, chain: newChainName(startMs, 1) };
    this.run({ $case: 'raiseVersion', raiseVersion: { version: 3, isNilext: false } });
    this.#shipped = 1;
  }

  /** Applies a command. */
  run(body: CommandBody, session?: Command['session']): void {
    const index = this.#entries.length + 1;
    const data = encodeCommand({ requestId: undefined, body, session });
    this.store.apply([{ index, term: 1, data }]);
    this.#entries.push(toBackupEntry({ kind: 'command', index: toLogIndex(index), term: toTerm(1), data }));
    this.#marks.push({ index, revision: this.store.revision, wallMs: this.#startMs + index * 1_000 });
  }

  /** Writes the entries after `after`, and returns the object's name. Only the last entry and every second have a mark. */
  async segment(after = this.#shipped): Promise<string> {
    this.#shipped = this.#entries.length;
    const marks = this.#marks.slice(after).filter(({ index }) => index % 2 === 0 || index === this.#shipped);
    const link = linkAfter(0, this.#entries.slice(0, after));
    const { object, bytes } = encodeSegment(this.id, link, { entries: this.#entries.slice(after), marks });
    return this.#write(objectName(object), bytes);
  }

  async snapshot(): Promise<string> {
    const mark = this.#marks.at(-1) as Mark;
    const configuration = { voters: [], outgoingVoters: [], learners: [], learnersNext: [], addresses: [] };
    const description = { index: toLogIndex(mark.index), term: toTerm(1), configuration };
    const encoder = new SnapshotEncoder({ clusterId: this.id.clusterId, description });
    const snapshot = this.store.openSnapshot();
    const parts = [encoder.header()];
    for await (const chunk of snapshot.backupStream()) parts.push(encoder.block(chunk));
    snapshot.close();
    const name = objectName({ kind: 'snapshot', ...this.id, ...mark, link: linkAfter(0, this.#entries) });
    return this.#write(name, Buffer.concat([...parts, encoder.footer()]));
  }

  async #write(name: string, bytes: Uint8Array): Promise<string> {
    await this.#bucket.create(name, this.#sealer.seal(name, bytes));
    return name;
  }
}
