import type { KeyLink } from './write-ticket.ts';

/** The maximum size of the hash table of an idle client. Sizes are powers of two. */
const keptBucketsMax = 4_096;

/**
 * The unfinished writes of each key, as linked lists whose last links are in a hash table. A Map would rehash
 * constantly, because each write adds a key and removes it.
 */
export class KeyQueues {
  #buckets = emptyBuckets(16);
  #keys = 0;

  last(hash: number): KeyLink | null {
    let link = this.#buckets[hash & (this.#buckets.length - 1)] ?? null;
    while (link !== null && link.hash !== hash) link = link.nextInBucket;
    return link;
  }

  append(link: KeyLink): void {
    const last = this.last(link.hash);
    // A write can name a key twice, or two keys with one hash. Its first link stands for both in the queue.
    if (last?.ticket === link.ticket) return;
    link.isQueued = true;
    if (2 * this.#keys > this.#buckets.length) this.#grow();
    this.#index(link);
    if (last === null) return;
    this.#unindex(last);
    last.later = link;
    link.earlier = last;
    link.wasBehind = true;
    link.nextBehind = link.ticket.behind;
    link.ticket.behind = link;
    link.ticket.blocker = last.ticket;
    last.ticket.wasFollowed = true;
  }

  remove(link: KeyLink): void {
    const { earlier, later } = link;
    if (!link.isQueued) return;
    link.earlier = link.later = null;
    if (earlier !== null) {
      earlier.later = later;
      link.ticket.blocker = link.ticket.findBlocker();
    }
    if (later !== null) {
      later.earlier = earlier;
      later.ticket.blocker = later.ticket.findBlocker();
      return;
    }
    this.#unindex(link);
    if (earlier !== null) this.#index(earlier);
  }

  #index(link: KeyLink): void {
    const bucket = link.hash & (this.#buckets.length - 1);
    link.nextInBucket = this.#buckets[bucket] ?? null;
    this.#buckets[bucket] = link;
    this.#keys += 1;
  }

  #unindex(link: KeyLink): void {
    const bucket = link.hash & (this.#buckets.length - 1);
    let other = this.#buckets[bucket] as KeyLink;
    if (other === link) {
      this.#buckets[bucket] = link.nextInBucket;
    } else {
      while (other.nextInBucket !== link) other = other.nextInBucket as KeyLink;
      other.nextInBucket = link.nextInBucket;
    }
    link.nextInBucket = null;
    this.#keys -= 1;
    if (this.#keys === 0 && this.#buckets.length > keptBucketsMax)
      this.#buckets = emptyBuckets(keptBucketsMax);
  }

  #grow(): void {
    const old = this.#buckets;
    this.#buckets = emptyBuckets(4 * old.length);
    this.#keys = 0;
    for (let link of old) {
      while (link !== null) {
        const next: KeyLink | null = link.nextInBucket;
        this.#index(link);
        link = next;
      }
    }
  }
}

function emptyBuckets(length: number): (KeyLink | null)[] {
  return Array.from({ length }, () => null);
}
