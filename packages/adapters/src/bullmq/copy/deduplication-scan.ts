/** Runs one command on the Redis node that is scanned. */
type Run = (command: string[]) => Promise<unknown>;

/**
 * Finds the deduplication keys of all queues on one Redis node. `SCAN` visits the whole database, so one scan serves
 * all queues and all passes of a copy. That is safe, because only adding a job creates such a key, and the copy notices
 * every added job.
 */
export class DeduplicationScan {
  /** The names of the keys that were found, by their queue's key prefix on Redis, such as `bull:mail:`. */
  readonly #names = new Map<string, Set<string>>();
  #scanning: Promise<void> | undefined;

  /** Call this for every queue before the first call of `namesOf`. */
  include(root: string): void {
    this.#names.set(root, new Set());
  }

  /** The sorted names of a queue's keys that begin with `de:` or `dn:`. */
  async namesOf(root: string, run: Run): Promise<string[]> {
    await (this.#scanning ??= this.#scan(run));
    return [...(this.#names.get(root) ?? [])].sort();
  }

  async #scan(run: Run): Promise<void> {
    let cursor = '0';
    do {
      const reply = await run(['SCAN', cursor, 'MATCH', '*:d[en]:*', 'COUNT', '5000']);
      const [next, keys] = reply as [string, string[]];
      // Deduplication keys have `:de:` or `:dn:` after the queue's name. A prefix or a name can contain these too, so
      // try every occurrence.
      for (const key of keys)
        for (const { index } of key.matchAll(/(?<=:)d[en]:/g))
          this.#names.get(key.slice(0, index))?.add(key.slice(index));
      cursor = next;
    } while (cursor !== '0');
  }
}
