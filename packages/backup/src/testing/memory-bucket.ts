import type { Clock } from '../node/clock.ts';
import {
  assertObjectName,
  type Bucket,
  BucketError,
  type CreateOutcome,
  compareNames,
  type ListedObject,
  type ListOptions,
  type ObjectContent,
} from '../format/bucket.ts';

const pieceBytes = 64 * 1024;

/** A bucket in memory. A test sets its fields, at any time, to make it fail. */
export class MemoryBucket implements Bucket {
  readonly url = 'memory://bucket';
  /** A test may change these, to lose or damage an object. */
  readonly objects: Map<string, Uint8Array>;
  /** Every call fails with `unavailable`. */
  isDown = false;
  /** Every call waits this long before it takes effect. It needs a clock. */
  delayMs = 0;
  /** An object that would take the sum of all sizes beyond this fails with `full`. */
  capacityBytes = Number.POSITIVE_INFINITY;
  /** So many of the next calls of `create` and `remove` take effect, and then fail with `unavailable`. */
  answersToLose = 0;
  readonly calls = { create: 0, read: 0, list: 0, remove: 0 };
  readonly #clock: Pick<Clock, 'setTimer'> | undefined;

  /** Buckets that share `objects` are one bucket as several members see it, each with its own faults. */
  constructor(clock?: Pick<Clock, 'setTimer'>, objects = new Map<string, Uint8Array>()) {
    this.#clock = clock;
    this.objects = objects;
  }

  async create(name: string, content: ObjectContent, signal?: AbortSignal): Promise<CreateOutcome> {
    assertObjectName(name);
    this.calls.create++;
    const pieces: Uint8Array[] = [];
    for await (const piece of content instanceof Uint8Array ? [content] : content) {
      signal?.throwIfAborted();
      pieces.push(piece);
    }
    await this.#reach(signal);
    const outcome = this.objects.has(name) ? 'exists' : 'created';
    if (outcome === 'created') this.#store(name, Buffer.concat(pieces));
    this.#answer();
    return outcome;
  }

  async *read(name: string, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    assertObjectName(name);
    this.calls.read++;
    await this.#reach(signal);
    const bytes = this.objects.get(name);
    if (bytes === undefined) throw new BucketError('missing', `${this.url}/${name} does not exist`);
    for (let offset = 0; offset < bytes.length; offset += pieceBytes) {
      signal?.throwIfAborted();
      yield Buffer.from(bytes.subarray(offset, offset + pieceBytes));
    }
  }

  async *list(prefix: string, options: ListOptions = {}, signal?: AbortSignal): AsyncIterable<ListedObject> {
    this.calls.list++;
    await this.#reach(signal);
    const sizes = new Map<string, number>();
    for (const [name, bytes] of this.objects) {
      if (!name.startsWith(prefix)) continue;
      const slash = options.folders === true ? name.indexOf('/', prefix.length) : -1;
      if (slash === -1) sizes.set(name, bytes.length);
      else sizes.set(name.slice(0, slash + 1), 0);
    }
    for (const [name, sizeBytes] of [...sizes].toSorted(([left], [right]) => compareNames(left, right))) {
      if (compareNames(name, options.after ?? '') > 0) yield { name, sizeBytes };
    }
  }

  async remove(name: string, signal?: AbortSignal): Promise<void> {
    assertObjectName(name);
    this.calls.remove++;
    await this.#reach(signal);
    this.objects.delete(name);
    this.#answer();
  }

  #store(name: string, bytes: Uint8Array): void {
    let totalBytes = bytes.length;
    for (const object of this.objects.values()) totalBytes += object.length;
    if (totalBytes > this.capacityBytes) throw new BucketError('full', `${this.url} has no room for ${name}`);
    this.objects.set(name, bytes);
  }

  async #reach(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    if (this.delayMs > 0) await this.#wait(signal);
    signal?.throwIfAborted();
    if (this.isDown) throw new BucketError('unavailable', `${this.url} is down`);
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    const clock = this.#clock;
    if (clock === undefined) throw new TypeError('a slow bucket needs a clock');
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        signal?.removeEventListener('abort', end);
        resolve();
      };
      const timer = clock.setTimer(this.delayMs, end);
      signal?.addEventListener('abort', end);
    });
  }

  #answer(): void {
    if (this.answersToLose === 0) return;
    this.answersToLose--;
    throw new BucketError('unavailable', `the answer of ${this.url} was lost`);
  }
}
