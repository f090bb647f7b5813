/**
 * The signals that are linked to each source. They share one listener, because many listeners are slow and make Node.js
 * warn of a leak.
 */
const linksOf = new WeakMap<
  AbortSignal,
  { readonly links: Set<LinkedSignal>; readonly listener: () => void }
>();

/**
 * A signal that aborts as soon as any of its sources aborts. The sources keep a reference to this object until it
 * aborts or is disposed of.
 *
 * This class replaces `AbortSignal.any`, which in Node.js 22 leaks memory with each use while any source is alive.
 */
export class LinkedSignal implements Disposable {
  readonly #controller = new AbortController();
  readonly #sources: readonly AbortSignal[];

  constructor(...sources: readonly (AbortSignal | undefined)[]) {
    this.#sources = sources.flatMap((source) => source ?? []);
    const aborted = this.#sources.find((source) => source.aborted);
    if (aborted === undefined) for (const source of this.#sources) this.#follow(source);
    else this.#controller.abort(aborted.reason);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  abort(reason?: unknown): void {
    this[Symbol.dispose]();
    this.#controller.abort(reason);
  }

  [Symbol.dispose](): void {
    for (const source of this.#sources) {
      const shared = linksOf.get(source);
      shared?.links.delete(this);
      if (shared?.links.size !== 0) continue;
      source.removeEventListener('abort', shared.listener);
      linksOf.delete(source);
    }
  }

  #follow(source: AbortSignal): void {
    if (!linksOf.has(source)) {
      const links = new Set<LinkedSignal>();
      const listener = (): void => {
        for (const link of links) link.abort(source.reason);
      };
      source.addEventListener('abort', listener);
      linksOf.set(source, { links, listener });
    }
    linksOf.get(source)?.links.add(this);
  }
}
