import { BackupError, type ChainId, chainPrefix, parseObjectName, reachable } from '@quorate/backup';
import { advice, setting } from '@quorate/text';
import type { Driver } from '../driver/driver.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import { sourcesOf } from '../sources-of.ts';
import { listChains } from './chain-names.ts';
import { type Attempt, withProgress } from './job.ts';
import { Succession } from './succession.ts';

type Encryption = 'encrypted' | 'clear' | 'damaged' | 'empty';

/** All objects of a chain have the same key, so one sound header is enough. A search ends after so many damaged ones. */
const damagedMax = 8;

/** Finds out which chains are encrypted, so that an encrypted store is never uploaded in clear. */
export class ChainEncryption {
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  readonly #own: ReadonlySet<string>;
  /** By the folder of the chain. A chain never changes its key. */
  readonly #known = new Map<string, Encryption>();

  /** `own` are the chains that are known to have this member's key, or its lack of one. */
  constructor(driver: Driver, options: BackupOptions, own: ReadonlySet<string>) {
    this.#driver = driver;
    this.#options = options;
    this.#own = own;
  }

  /**
   * If this member has no key, rejects unless the bucket shows that no chain of this cluster is encrypted, nor any of a
   * cluster that it was restored from. The order of the chains does not count, because a leader may continue an old one.
   */
  async refuseUploadInClear(attempt: Attempt): Promise<void> {
    if (this.#options.sealer.hasKey) return;
    for await (const { folder, encryption } of this.#chains('earlier', attempt)) {
      if (encryption === 'encrypted') {
        throw new BackupError(
          'key',
          advice`the chain ${folder} is encrypted, and this member has no key, so it uploads nothing. Set ${setting('backup-key-file')}, or choose another ${setting('backup-url')} for a backup in clear`,
        );
      }
      if (encryption === 'damaged') {
        throw new BackupError(
          'damaged',
          advice`the chain ${folder} is damaged and may be encrypted, and this member has no key, so it uploads nothing. Delete that folder, or set ${setting('backup-key-file')}`,
        );
      }
    }
  }

  /** The folders of the chains in clear, if this cluster or one that restores connect with it has an encrypted chain. */
  async exposedChains(attempt: Attempt): Promise<readonly string[]> {
    const inClear: string[] = [];
    let hasEncrypted = false;
    for await (const { folder, encryption } of this.#chains('both', attempt)) {
      if (encryption === 'clear') inClear.push(folder);
      hasEncrypted ||= encryption === 'encrypted';
    }
    return hasEncrypted ? inClear : [];
  }

  async *#chains(
    direction: 'earlier' | 'both',
    attempt: Attempt,
  ): AsyncGenerator<{ readonly folder: string; readonly encryption: Encryption }, void> {
    const { options } = this.#driver;
    const records = await new Succession(this.#driver, this.#options).list(attempt);
    // A restored cluster writes its records only with its first chain.
    const ids = [options.clusterId, ...(sourcesOf(options.data.directory.identity) ?? [])];
    for (const clusterId of reachable(records, ids, direction)) {
      for (const chain of await listChains(this.#options.bucket, clusterId, attempt)) {
        const id = { clusterId, chain };
        yield { folder: chainPrefix(id), encryption: await this.#encryptionOf(id, attempt) };
      }
    }
  }

  async #encryptionOf(id: ChainId, attempt: Attempt): Promise<Encryption> {
    if (id.clusterId === this.#driver.options.clusterId && this.#own.has(id.chain))
      return this.#options.sealer.hasKey ? 'encrypted' : 'clear';
    const folder = chainPrefix(id);
    const encryption = this.#known.get(folder) ?? (await this.#read(folder, attempt));
    if (encryption === 'encrypted' || encryption === 'clear') this.#known.set(folder, encryption);
    return encryption;
  }

  async #read(folder: string, attempt: Attempt): Promise<Encryption> {
    const { bucket, sealer } = this.#options;
    let damaged = 0;
    for await (const { name } of withProgress(bucket.list(folder, {}, attempt.signal), attempt)) {
      if (parseObjectName(name) === null) continue;
      try {
        return (await sealer.isEncrypted(name, bucket.read(name, attempt.signal))) ? 'encrypted' : 'clear';
      } catch (error) {
        if (!(error instanceof BackupError) || error.code !== 'damaged') throw error;
        damaged += 1;
        if (damaged === damagedMax) break;
      }
    }
    return damaged === 0 ? 'empty' : 'damaged';
  }
}
