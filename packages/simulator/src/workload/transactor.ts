import { type KeyValue, type LeaderTerm, type QuorateClient, QuorateError, type Tx } from '@quorate/client';
import { outcomeOf, type Program } from './programs.ts';
import {
  accountPrefix,
  accounts,
  dutyMax,
  dutyPrefix,
  markPrefix,
  servicePrefix,
  type TransactionCall,
  type TransactionRead,
  type TransactionRun,
} from './transaction-record.ts';

type Work = (reader: Reader, tx: Tx) => Promise<void>;

/** The most transactions of a run under faults, so that its history can be checked quickly. */
const callsMax = 150;
const hotKey = 'hot';
const count: Work = async (reader, tx) => tx.put(hotKey, String(Number(await reader.get(hotKey)) + 1));
/** The errors that a fault explains, besides outages. */
const excused: ReadonlySet<string> = new Set([
  'unknown-outcome',
  'conflict',
  'session-expired',
  'database-full',
  'answer-lost',
  'corrupt',
  'learner',
]);

/** Throws an error that no fault explains. */
export function checkExplained(error: unknown, ...codes: readonly string[]): void {
  if (!(error instanceof QuorateError)) throw error;
  if (!error.isOutage && !excused.has(error.code) && !codes.includes(error.code)) throw error;
}

/** Makes transactions in the namespace, and records what each run of their functions has read. */
export class Transactor {
  readonly client: QuorateClient;
  readonly #program: Program;
  readonly #calls: TransactionCall[];

  constructor(program: Program, calls: TransactionCall[]) {
    this.client = program.client.namespace(servicePrefix);
    this.#program = program;
    this.#calls = calls;
  }

  /**
   * Runs transactions of all kinds, and breaks the client's connections during some of them. Returning makes the simulator kill
   * this process.
   */
  async run(): Promise<void> {
    const { process, random } = this.#program;
    while (random.chance(0.98)) {
      await process.sleep(random.exponential(150));
      if (this.#calls.length >= callsMax) continue;
      if (random.chance(0.15))
        process.clock.setTimer(random.exponential(60), () => process.breakConnections());
      const kind = random.pick(['transfer', 'transfer', 'duty', 'duty', 'duty', 'claim', 'audit'] as const);
      const works = {
        transfer: this.#transfer.bind(this),
        duty: this.#changeDuty.bind(this),
        claim: this.#claim.bind(this),
        audit: this.#audit.bind(this),
      };
      // Others commit while the function thinks.
      const thinkMs = random.pick([0, 30, 120]);
      await this.#transact(kind, works[kind], { thinkMs, isReadOnly: kind === 'audit' });
    }
  }

  /** Writes as the leader of a term, which may be over. Resolves to true if that has succeeded. */
  async writeAsLeader(term: LeaderTerm): Promise<boolean> {
    const { random } = this.#program;
    // Without a read, only the commit can find out that the leadership is lost.
    const work: Work = random.chance(0.5) ? this.#transfer.bind(this) : async () => undefined;
    return (await this.#transact('guarded write', work, { thinkMs: 0, term })) === null;
  }

  /** Changes the key that all callers of this method contend for. Resolves to the error, or to null. */
  async contend(thinkMs: number): Promise<QuorateError | null> {
    return this.#transact('contention', count, { thinkMs });
  }

  /** Contends until a function runs a second time. That run hangs, and the program cancels it, as after a request to a dead service. */
  async hang(thinkMs: number): Promise<void> {
    const cancel = new AbortController();
    const hung = Promise.withResolvers<null>();
    for (let call = 0; call < 5 && !cancel.signal.aborted; call += 1) {
      let runs = 0;
      const work: Work = async (reader, tx) => {
        await count(reader, tx);
        if ((runs += 1) === 1) return;
        cancel.abort();
        await new Promise(() => hung.resolve(null));
      };
      await Promise.race([hung.promise, this.#transact('hanging', work, { thinkMs, signal: cancel.signal })]);
    }
  }

  async #transfer(reader: Reader, tx: Tx): Promise<void> {
    const { random } = this.#program;
    const [from = '', to = ''] = random.shuffled(accounts);
    const amount = random.between(1, 99);
    const [source, target] = await Promise.all([reader.get(from), reader.get(to)]);
    tx.put(from, String(Number(source) - amount));
    if (random.chance(0.5)) tx.put(to, String(Number(target) + amount));
    else await tx.increment(to, amount);
  }

  /** Each change keeps the bounds by itself, and two that miss each other break them: write skew. */
  async #changeDuty(reader: Reader, tx: Tx): Promise<void> {
    const { random } = this.#program;
    const keys = await reader.range(dutyPrefix, random.pick([2, 100]));
    const adds = keys.length <= 1 || (keys.length < dutyMax && random.chance(0.5));
    if (adds) tx.put(`${dutyPrefix}${random.integer(8)}`, String(random.integer(1000)));
    else tx.delete(random.pick(keys));
  }

  /** Takes a key that is missing, or frees it. */
  async #claim(reader: Reader, tx: Tx): Promise<void> {
    const values = this.client.values('');
    if ((await reader.get('seat')) === null) await values.in(tx).put('seat', this.#program.name);
    else tx.delete('seat');
  }

  async #audit(reader: Reader): Promise<void> {
    await reader.range(accountPrefix, 1);
    await this.#program.process.sleep(30);
    await reader.range(dutyPrefix, 2);
  }

  async #transact(
    kind: string,
    work: Work,
    options: {
      readonly thinkMs: number;
      readonly isReadOnly?: boolean;
      readonly term?: LeaderTerm;
      readonly signal?: AbortSignal;
    },
  ): Promise<QuorateError | null> {
    const { name, process, cluster, trace } = this.#program;
    const { thinkMs, isReadOnly = false, term, signal } = options;
    const id = this.#calls.length;
    const revisions = cluster.usable.map(({ store }) => (store?.isInstalling === false ? store.revision : 0));
    const call: TransactionCall = {
      what: `${kind} ${id} of ${name}`,
      isReadOnly,
      sinceRevision: Math.max(0, ...revisions),
      token: term?.fencingToken ?? null,
      runs: [],
      outcome: 'unknown',
    };
    this.#calls.push(call);
    const runOnce = async (tx: Tx): Promise<TransactionRun> => {
      const reader = new Reader(tx);
      await work(reader, tx);
      if (thinkMs > 0) await process.sleep(thinkMs);
      const run = { mark: `${id}.${call.runs.length}`, reads: reader.reads };
      call.runs.push(run);
      if (!isReadOnly) tx.put(markPrefix + name, run.mark);
      return run;
    };
    const result = await outcomeOf(this.client.transact(runOnce, term ? { held: term.held } : { signal }));
    const error = result instanceof QuorateError ? result : null;
    call.outcome = result instanceof QuorateError ? result.outcome : result;
    trace.detail(name, () => `ends ${call.what} after ${call.runs.length} runs: ${String(error ?? 'done')}`);
    if (error !== null) checkExplained(error, ...(term ? ['not-owner'] : []));
    return error;
  }
}

/** Reads in a transaction before its first write, and records the answers. */
class Reader {
  readonly reads: TransactionRead[] = [];
  readonly #tx: Tx;

  constructor(tx: Tx) {
    this.#tx = tx;
  }

  async get(key: string): Promise<string | null> {
    const entry = await this.#tx.get(key);
    this.#note({ key }, entry === null ? [] : [entry]);
    return entry?.text() ?? null;
  }

  /** Resolves to the keys. */
  async range(prefix: string, pageSize: number): Promise<readonly string[]> {
    const entries: KeyValue[] = [];
    for await (const entry of this.#tx.range({ prefix }, { pageSize })) entries.push(entry);
    this.#note({ prefix }, entries);
    return entries.map((entry) => entry.keyText());
  }

  #note(target: TransactionRead['target'], entries: readonly KeyValue[]): void {
    this.reads.push({ target, seen: entries.map((entry) => `${entry.keyText()}=${entry.text()}`) });
  }
}
