import { operation, QuorateError } from '@quorate/client';
import { outcomeOf, type Program } from './programs.ts';

/** A call that writes one key, and what its program was told. */
export type KeyWrite = {
  /** Unique among the writes to its key, from 1. The value that a put writes, and the step of an increment, come from it. */
  readonly id: number;
  readonly kind: WriteKind;
  readonly key: string;
  readonly askedMs: number;
  endedMs: number | null;
  /** `done` also if the store has executed it and found no number to increment. `unknown` while it is under way. */
  outcome: 'done' | 'none' | 'unknown';
  /** The code of its error. */
  error: string | null;
  /** What its answer says about the key. */
  answer: { readonly revision: number } | boolean | null;
};

/** A put writes its id times this. So a value shows which put or increment has made it. */
export const putUnit = 1e9;

/** The size of a large value. */
const largeBytes = 10_240;
/** Longer than any run. */
const longTtlSeconds = 3600;

/** `lease` is one of the program that lasts. */
type Target = { readonly key: string; readonly id: number; readonly value: string; readonly lease: bigint };
type Write = (program: Program, target: Target) => Promise<{ revision: number } | number | boolean | void>;

const writes = {
  put: ({ client }, { key, value }) => client.put(key, value),
  ttl: ({ client }, { key, value }) => client.put(key, value, { ttlSeconds: longTtlSeconds }),
  leased: ({ client }, { key, value, lease }) => client.put(key, value, { lease }),
  swap: ({ client }, { key, value }) => client.put(key, value, { previous: true }),
  large: ({ client, random }, { key, value }) =>
    client.put(key, value.padEnd(largeBytes), random.chance(0.5) ? { ttlSeconds: longTtlSeconds } : {}),
  set: ({ client }, { key, value }) => client.set(key, value),
  transaction: ({ client }, { key, value }) => client.transaction().then(operation.put(key, value)).commit(),
  'reading-transaction': ({ client }, { key, value }) =>
    client
      .transaction()
      .then(operation.range({ prefix: key }), operation.put(key, value))
      .commit(),
  typed: ({ client, process, random }, { key, value }) => {
    const pauseMs = random.exponential(3);
    const validate = async (): Promise<{ value: number }> => {
      await process.sleep(pauseMs);
      return { value: Number(value) };
    };
    return client.values('', { '~standard': { version: 1, validate } }).put(key, Number(value));
  },
  increment: ({ client }, { key, id }) => client.increment(key, id),
  expire: ({ client }, { key, id }) =>
    (id % 2 === 0 ? client.values('') : client).expire(key, longTtlSeconds),
  delete: ({ client }, { key }) => client.delete(key),
  remove: ({ client }, { key }) => client.remove(key),
  'delete-range': ({ client }, { key }) => client.deleteRange({ prefix: key }),
} satisfies Record<string, Write>;

export type WriteKind = keyof typeof writes;

export const writeKinds = Object.keys(writes) as readonly WriteKind[];

/** Makes writes of any kind, and records them in the order of their calls. No key may be the prefix of another. */
export class KeyWriter {
  readonly #program: Program;
  readonly #lease: bigint;
  readonly #record: KeyWrite[];

  /** Waits until the cluster grants a lease. */
  static async open(program: Program, record: KeyWrite[]): Promise<KeyWriter> {
    for (;;) {
      const lease = await outcomeOf(program.client.createLease({ ttlSeconds: longTtlSeconds }));
      if (!(lease instanceof QuorateError)) return new KeyWriter(program, lease.id, record);
      await program.process.sleep(200);
    }
  }

  private constructor(program: Program, lease: bigint, record: KeyWrite[]) {
    this.#program = program;
    this.#lease = lease;
    this.#record = record;
  }

  /** Calls the client at once. Resolves when the write has ended, also with an error. */
  async write(kind: WriteKind, key: string): Promise<void> {
    const { name, kernel, trace } = this.#program;
    const id = this.#record.length + 1;
    const askedMs = kernel.nowUs / 1000;
    const write: KeyWrite = {
      id,
      kind,
      key,
      askedMs,
      endedMs: null,
      outcome: 'unknown',
      error: null,
      answer: null,
    };
    this.#record.push(write);
    const target = { key, id, value: String(id * putUnit), lease: this.#lease };
    const result = await outcomeOf<Awaited<ReturnType<Write>>>(writes[kind](this.#program, target));
    write.endedMs = kernel.nowUs / 1000;
    if (result instanceof QuorateError) {
      write.error = result.code;
      write.outcome = result.code === 'not-a-number' ? 'done' : result.outcome;
    } else {
      write.outcome = 'done';
      if (typeof result === 'object') write.answer = { revision: result.revision };
      else if (typeof result === 'boolean') write.answer = result;
    }
    trace.detail(name, () => {
      const end =
        result instanceof QuorateError ? `fails with ${result.code}: ${result.message}` : 'succeeds';
      return `write ${id}, ${kind} of ${key}, after ${Math.round(kernel.nowUs / 1000 - askedMs)} ms ${end}`;
    });
  }
}
