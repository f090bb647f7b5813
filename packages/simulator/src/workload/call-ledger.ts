import { type CallOptions, type Outcome, QuorateError } from '@quorate/client';
import { outcomeOf, type Program } from './programs.ts';

/** A call that may change the store. Each of its puts has `markOf(id)` in its key or its value. */
export type MarkedCall = {
  readonly id: number;
  readonly what: string;
  /** The puts that it makes if it succeeds. `withdrawn` if it makes any number, and takes them back before it fails. */
  readonly puts: number | 'withdrawn';
  outcome: Outcome | 'done';
  /** The highest applied index when it ended. */
  endIndex: number;
};

/** Keys without their prefix, in order, with their values. */
export type Entries = readonly (readonly [key: string, value: string])[];

/** What a program was told about the keys below a prefix. */
export type Reading = {
  readonly what: string;
  readonly prefix: string;
  /** It must be true at this revision, or else at some time since this index was applied. */
  readonly when: { readonly revision: number } | { readonly sinceIndex: number };
  readonly seen: unknown;
  /** What it would be told in a state. */
  readonly view: (entries: Entries) => unknown;
};

/** A value as JSON: the call that wrote it, and for an update the call whose value it has read, or 0 if there was none. */
export type Marked = readonly [id: number, replaced: number | null];

export function markOf(id: number): string {
  return `[${id},`;
}

/** Records the calls of the applications of a run, and disturbs some of them. */
export class CallLedger {
  readonly calls: MarkedCall[] = [];
  readonly readings: Reading[] = [];
  readonly #log: { readonly committedIndex: number };

  constructor(log: { readonly committedIndex: number }) {
    this.#log = log;
  }

  async write(
    program: Program,
    method: string,
    puts: MarkedCall['puts'],
    send: (id: number, options: CallOptions) => Promise<unknown>,
  ): Promise<void> {
    const [id, what] = [this.calls.length + 1, `${method} of ${program.name}`];
    const call: MarkedCall = { id, what, puts, outcome: 'unknown', endIndex: 0 };
    this.calls.push(call);
    const end = await outcomeOf(send(id, disturb(program)));
    call.outcome = end instanceof QuorateError ? end.outcome : 'done';
    call.endIndex = this.#log.committedIndex;
    program.trace.detail(program.name, () => `ends call ${id}, ${method}: ${call.outcome}, ${String(end)}`);
  }

  /** Makes a linearizable read. */
  async read<Seen>(
    program: Program,
    { what, prefix }: Pick<Reading, 'what' | 'prefix'>,
    send: (options: CallOptions) => Promise<Seen>,
    view: (entries: Entries) => Seen,
  ): Promise<void> {
    const when = { sinceIndex: this.#log.committedIndex };
    const seen = await send(disturb(program));
    this.readings.push({ what: `${what} of ${program.name}`, prefix, when, seen, view });
  }
}

/** May cancel the call that begins now, pause its process or break its connections, after about the time of a few requests. */
function disturb({ process, random, cluster }: Program): CallOptions {
  const { network, disk } = cluster.plan;
  const cancelling = new AbortController();
  const disturbance = random.pick([
    () => cancelling.abort(),
    () => cancelling.abort(),
    () => process.breakConnections(),
    () => process.pause(random.pick([100, 100, 2500])),
  ]);
  const delayMs = random.exponential((5 * (network.delayMeanUs + disk.syncMeanUs)) / 1000);
  if (random.chance(0.3)) process.clock.setTimer(delayMs, disturbance);
  return { signal: cancelling.signal, timeoutMs: random.pick([100, 1500]) };
}
