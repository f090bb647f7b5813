import { thisMember } from '@quorate/kv';
import { checkTransactions, marksOf, statesOfNamespace } from '../checkers/serial-transactions.ts';
import type { Interceptor } from '../clients/client-process.ts';
import type { Violation } from '../cluster/run-observer.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import { rangeRequest, toBytes, toText } from '../workload/requests.ts';
import { ServiceInstance, serviceTtlSeconds } from '../workload/service-instance.ts';
import { servicePrefix, type TransactionCall } from '../workload/transaction-record.ts';
import { Transactor } from '../workload/transactor.ts';
import { UpdateSeries } from '../workload/update-series.ts';
import { Contention } from './contention.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** How soon after the faults each registration must be in place. */
const registeredMaxMs = 2_000;
/** How soon somebody must lead: the leases of dead candidates end first, and a new leader of the cluster renews them all. */
const ledMaxMs = serviceTtlSeconds * 1000 + 6_000;
/** The time limit of a client that nobody has configured. */
const client = { timeoutMs: 5_000 };

/** The programs that use `transact`, `lead` and `register` in a namespace, and those that loop over `update`. */
export class ServiceWorkload implements Workload {
  readonly #parts: RunParts;
  readonly #calls: TransactionCall[] = [];
  readonly #instances = new Map<string, ServiceInstance>();
  readonly #transactors: Programs;
  readonly #services: Programs;
  #phase: 'faults' | 'recovery' | 'contention' = 'faults';
  #stoppedUs = 0;
  /** When a member last refused a service for overload. A plan may give members room for only two writes. */
  #overloadedUs = 0;
  /** The keys that have been in place since the members serve again. */
  readonly #registered = new Set<string>();
  readonly #contention: Contention;

  constructor(parts: RunParts) {
    this.#parts = parts;
    this.#transactors = new Programs(parts);
    this.#services = new Programs(parts);
    this.#contention = new Contention(parts, this.#calls);
  }

  /** The number of transactions that have resolved. */
  get resolved(): number {
    return this.#calls.filter(({ outcome }) => typeof outcome === 'object').length;
  }

  start(): void {
    for (const name of ['t0', 't1', 't2']) {
      this.#transactors.start(name, {}, async (program) => new Transactor(program, this.#calls).run());
    }
    const series = new UpdateSeries();
    for (const name of ['series0', 'series1', 'series2'])
      this.#transactors.start(name, {}, async (program) => series.run(program));
    this.#transactors.start('increments', {}, async (program) => series.runPlainWriter(program));
    const intercept: Interceptor = {
      failed: ({ details }) => {
        if (details.endsWith('too many requests')) this.#overloadedUs = this.#parts.kernel.nowUs;
      },
    };
    for (const name of ['s0', 's1']) {
      this.#services.start(name, { client, intercept }, async (program) => {
        const instance = new ServiceInstance(program, this.#calls);
        this.#instances.set(name, instance);
        await instance.run(this.#phase !== 'faults');
      });
    }
  }

  stop(): void {
    this.#phase = 'recovery';
    this.#stoppedUs = this.#parts.kernel.nowUs;
    this.#transactors.stop();
    for (const instance of this.#instances.values()) instance.calm();
  }

  settle(servingMs: number): boolean | Violation {
    if (this.#phase !== 'recovery') return this.#contention.violation ?? this.#contention.isDone;
    const recovered = this.#haveRecovered(servingMs);
    if (recovered !== true) return recovered;
    this.#services.stop();
    this.#phase = 'contention';
    this.#contention.start();
    return false;
  }

  judge({ truth }: LogReplay): Violation | null {
    return checkTransactions(this.#calls, statesOfNamespace(truth), marksOf(truth));
  }

  /** The time counts from when the members serve without overload, and the processes are no longer paused. */
  #haveRecovered(servingMs: number): boolean | Violation {
    const instances = [...this.#instances.values()];
    // A member can still be removed after the faults.
    for (const instance of instances) instance.calm();
    const awakeUs = Math.max(this.#overloadedUs, ...instances.map((instance) => instance.awakeUs));
    const waitedMs = Math.min(servingMs, (this.#parts.kernel.nowUs - awakeUs) / 1000);
    for (const instance of instances) if (this.#isInPlace(instance)) this.#registered.add(instance.key);
    const absent = instances.find(({ key }) => !this.#registered.has(key));
    if (absent !== undefined && waitedMs > registeredMaxMs) {
      return {
        property: 'registration',
        explanation: `${absent.key} is not back ${registeredMaxMs} ms after the faults`,
      };
    }
    const hasLed = instances.some(({ ledUs }) => ledUs >= this.#stoppedUs);
    if (!hasLed && waitedMs > ledMaxMs) {
      return {
        property: 'leadership',
        explanation: `no leader has written within ${ledMaxMs} ms after the faults`,
      };
    }
    return absent === undefined && hasLed;
  }

  #isInPlace({ key, value, isRegistered }: ServiceInstance): boolean {
    const store = this.#parts.cluster.leader?.store;
    if (!isRegistered || this.#registered.has(key) || store?.isInstalling !== false) return false;
    const [entry] = store.range(rangeRequest({ key: toBytes(servicePrefix + key) }), thisMember).kvs;
    return entry !== undefined && toText(entry.value) === value;
  }
}
