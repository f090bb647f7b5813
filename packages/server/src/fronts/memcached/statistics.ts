/** Counters since the start of the member, with memcached's names. */
export class Statistics {
  readonly #counts = new Map<string, number>(
    [
      'total_connections',
      'total_items',
      'rejected_connections',
      'cmd_get',
      'cmd_set',
      'cmd_flush',
      'cmd_touch',
      'cmd_meta',
      'get_hits',
      'get_misses',
      'delete_misses',
      'delete_hits',
      'incr_misses',
      'incr_hits',
      'decr_misses',
      'decr_hits',
      'cas_misses',
      'cas_hits',
      'cas_badval',
      'touch_hits',
      'touch_misses',
      'store_too_large',
      'auth_cmds',
      'auth_errors',
      'bytes_read',
      'bytes_written',
    ].map((name) => [name, 0]),
  );

  add(name: string, count = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }

  /** Counts a hit or a miss of a command. */
  addSearch(name: string, isFound: boolean): void {
    this.add(`${name}_${isFound ? 'hits' : 'misses'}`);
  }

  reset(): void {
    for (const name of this.#counts.keys()) this.#counts.set(name, 0);
  }

  all(): Iterable<readonly [string, number]> {
    return this.#counts;
  }
}
