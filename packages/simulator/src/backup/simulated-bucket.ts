import { type Bucket, BucketError, type ObjectContent } from '@quorate/backup';
import type { RandomStream } from '@quorate/raft/testing';
import { MemoryBucket } from '@quorate/backup/testing/memory-bucket';
import type { Life } from '../host/life.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { BackupPlan, BucketFault } from '../plan/plan.ts';

/** An object was created, or removed if it has no bytes. */
export type BucketChange = {
  readonly atUs: number;
  readonly life: Life;
  readonly name: string;
  readonly bytes: Uint8Array | null;
};

/** A host without a member, which only the faults of the whole bucket reach. */
export const operatorHost = -1;

/** Every call of a real bucket ends, too. This is longer than any time limit of a simulated member. */
const hangMaxUs = 15_000_000;

type Caller = { readonly host: number; readonly life: Life; readonly signal: AbortSignal | undefined };

/** The bucket of a run. A request that is under way takes effect even if its process has died, or has given it up. */
export class SimulatedBucket {
  readonly changes: BucketChange[] = [];
  /** The content, without delays and faults. */
  readonly content = new MemoryBucket();
  /** Every object that was ever created. */
  readonly ever = new MemoryBucket();
  readonly #plan: BackupPlan;
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  readonly #random: RandomStream;
  #faults: readonly BucketFault[];

  constructor(plan: BackupPlan, kernel: Kernel, trace: Trace, random: RandomStream) {
    this.#plan = plan;
    this.#kernel = kernel;
    this.#trace = trace;
    this.#random = random;
    this.#faults = plan.faults;
  }

  addFault(fault: BucketFault): void {
    this.#faults = [...this.#faults, fault];
  }

  endFaults(): void {
    this.#faults = [];
  }

  /** The bucket as a process sees it. */
  connect(host: number, life: Life): Bucket {
    const { content } = this;
    const reach = async (signal: AbortSignal | undefined): Promise<void> =>
      this.#request({ host, life, signal }, () => undefined);
    return {
      url: content.url,
      create: async (name, pieces, signal) => this.#create({ host, life, signal }, name, pieces),
      remove: async (name, signal) =>
        this.#request({ host, life, signal }, () => this.#change({ host, life }, name, null)),
      async *read(name, signal) {
        await reach(signal);
        yield* content.read(name);
      },
      async *list(prefix, options, signal) {
        await reach(signal);
        yield* content.list(prefix, options);
      },
    };
  }

  async #create(caller: Caller, name: string, content: ObjectContent): Promise<'created' | 'exists'> {
    const pieces: Uint8Array[] = [];
    for await (const piece of content instanceof Uint8Array ? [content] : content) pieces.push(piece);
    if (this.#has('full', caller.host)) throw new BucketError('full', 'the bucket is full');
    return this.#request(caller, () => {
      if (this.content.objects.has(name)) return 'exists';
      this.#change(caller, name, Buffer.concat(pieces));
      return 'created';
    });
  }

  #change({ host, life }: Omit<Caller, 'signal'>, name: string, bytes: Uint8Array | null): void {
    if (bytes !== null) for (const { objects } of [this.content, this.ever]) objects.set(name, bytes);
    else if (!this.content.objects.delete(name)) return;
    this.changes.push({ atUs: this.#kernel.nowUs, life, name, bytes });
    this.#trace.story(`n${host + 1}`, `${bytes === null ? 'removes' : 'creates'} ${name}`);
  }

  async #request<Result>({ host, life, signal }: Caller, effect: () => Result): Promise<Result> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const abort = (): void => reject(signal?.reason);
    const fail = (): void => reject(new BucketError('unavailable', 'the bucket does not answer'));
    const delayUs = (): number =>
      this.#random.exponential(this.#has('slow', host) ? 200_000 : this.#plan.latencyMeanUs);
    signal?.addEventListener('abort', abort);
    if (this.#has('down', host)) {
      life.after(delayUs(), fail);
    } else if (this.#has('late-effects', host)) {
      life.after(delayUs(), fail);
      this.#kernel.schedule(this.#random.integer(1_000_000), effect);
    } else if (this.#has('hanging', host)) {
      life.after(hangMaxUs, fail);
    } else {
      this.#kernel.schedule(delayUs(), () => {
        const result = effect();
        const isLost = this.#has('lost-answers', host) && this.#random.chance(0.5);
        life.after(delayUs(), isLost ? fail : () => resolve(result));
      });
    }
    return promise.finally(() => signal?.removeEventListener('abort', abort));
  }

  #has(kind: BucketFault['kind'], host: number): boolean {
    const nowMs = this.#kernel.nowUs / 1000;
    return this.#faults.some(
      (fault) =>
        fault.kind === kind &&
        (fault.host ?? host) === host &&
        nowMs >= fault.atMs &&
        nowMs < fault.atMs + fault.forMs,
    );
  }
}
