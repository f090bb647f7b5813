/** Background work that runs until it is stopped, such as the renewals of a lease. */
export type Ongoing = { abandon(): void };

/**
 * The background work of a client or a namespace, including that of nested namespaces. A parent references only the
 * work, not its namespaces. So an idle namespace can be garbage-collected without being closed.
 */
export class Scope {
  readonly #parent: Scope | null;
  #ongoing: Set<Ongoing> | null = null;
  #isClosed = false;

  constructor(parent: Scope | null) {
    this.#parent = parent;
  }

  get isClosed(): boolean {
    return this.#isClosed || this.#parent?.isClosed === true;
  }

  /** Registers work that `close` will abandon, unless it is deleted first. A closed scope abandons the work at once. */
  add(thing: Ongoing): void {
    if (this.isClosed) return thing.abandon();
    (this.#ongoing ??= new Set()).add(thing);
    this.#parent?.add(thing);
  }

  delete(thing: Ongoing): void {
    if (this.#ongoing?.delete(thing) === true) this.#parent?.delete(thing);
  }

  close(): void {
    this.#isClosed = true;
    for (const thing of this.#ongoing ?? []) {
      this.delete(thing);
      thing.abandon();
    }
  }
}
