/** Something that goes on until it is ended, such as the renewals of a lease. */
export type Ongoing = { abandon(): void };

/**
 * What a client or a namespace has started, with all that its own namespaces have. A parent knows only these things, and not
 * its namespaces. So a namespace in which nothing goes on is garbage without being closed.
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

  /** `close` abandons it, unless it was deleted before. In a closed scope it is abandoned at once. */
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
