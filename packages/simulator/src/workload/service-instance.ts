import assert from 'node:assert/strict';
import {
  type Candidacy,
  errorCodes,
  type LeaderTerm,
  QuorateError,
  type Registration,
} from '@quorate/client';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import type { Program } from './programs.ts';
import { electionName, type TransactionCall } from './transaction-record.ts';
import { checkExplained, Transactor } from './transactor.ts';

export const serviceTtlSeconds = 1;

/** A process of a service, which registers itself and stands for election. */
export class ServiceInstance {
  readonly key: string;
  /** Differs from that of each earlier process with the same key. */
  readonly value: string;
  /** The true times at which it started or its latest pause ends, and at which its latest successful write as the leader began. */
  awakeUs: number;
  ledUs = -1;
  readonly #program: Program;
  readonly #transactor: Transactor;
  /** The hosts of the members that its client knows. */
  readonly #hosts: readonly number[];
  readonly #stranded = Promise.withResolvers<void>();
  #registration: Registration | null = null;
  #candidacy: Candidacy | null = null;
  #isCalm = false;
  #isLeading = false;

  constructor(program: Program, calls: TransactionCall[]) {
    this.key = `instances/${program.name}`;
    this.value = String(program.kernel.nowUs);
    this.awakeUs = program.kernel.nowUs;
    this.#program = program;
    this.#transactor = new Transactor(program, calls);
    this.#hosts = program.cluster.members.map(({ identity }) => identity.host);
  }

  get isRegistered(): boolean {
    return this.#registration?.isRegistered === true;
  }

  /**
   * Until `calm` is called, the process sometimes pauses for longer than its leases last. Returning makes the simulator kill this
   * process, with or without a graceful close before that.
   */
  run(areFaultsOver: boolean): Promise<void> {
    return Promise.race([this.#serve(areFaultsOver), this.#stranded.promise]);
  }

  async #serve(areFaultsOver: boolean): Promise<void> {
    const { name, process, random, trace } = this.#program;
    const { client } = this.#transactor;
    this.#isCalm = areFaultsOver;
    const onError = (error: unknown): void => {
      trace.detail(name, () => `is told: ${String(error)}`);
      // The revocation of a lease has an unknown outcome also in an outage, because the lease then expires.
      if (error instanceof QuorateError && 'isOutage' in errorCodes[error.code]) return;
      // What `onError` throws is only a warning.
      process.clock.setTimer(0, () => checkExplained(error, 'lease-lost', 'lease-not-found', 'not-owner'));
    };
    const options = { ttlSeconds: serviceTtlSeconds, onError };
    [this.#registration, this.#candidacy] = await Promise.all([
      client.register(this.key, this.value, options),
      client.lead(electionName, async (term) => this.#lead(term), { ...options, value: name }),
    ]);
    for (;;) {
      await process.sleep(random.exponential(2000));
      if (this.#isCalm) return this.#stranded.promise;
      if (random.chance(0.25)) break;
      this.#pause();
    }
    if (random.chance(0.5)) await Promise.all([this.#registration.close(), this.#candidacy.close()]);
  }

  /** Makes no more faults of its own. If all voters that it knew are removed or lost, it ends, as an operator would restart it. */
  calm(): void {
    this.#isCalm = true;
    const { name, cluster, trace } = this.#program;
    const isKnown = ({ identity }: SimulatedMember): boolean => this.#hosts.includes(identity.host);
    // A balancer finds the new members by itself.
    if (cluster.balancer !== undefined || cluster.meantToVote.some(isKnown)) return;
    trace.story(name, 'is restarted: the voters that it knew are gone');
    this.#stranded.resolve();
  }

  /** Writes once more after the end of its term, as a function does that looks at its signal too late. */
  async #lead(term: LeaderTerm): Promise<void> {
    const { kernel, process, random } = this.#program;
    assert(!this.#isLeading, 'the function of a leader runs twice at once');
    this.#isLeading = true;
    do {
      await process.sleep(random.exponential(300));
      const startUs = kernel.nowUs;
      if (await this.#transactor.writeAsLeader(term)) this.ledUs = startUs;
    } while (!term.signal.aborted && (this.#isCalm || random.chance(0.9)));
    this.#isLeading = false;
  }

  #pause(): void {
    const { kernel, process, random } = this.#program;
    const pauseMs = random.pick([300, 2500, 2500]);
    this.awakeUs = kernel.nowUs + pauseMs * 1000;
    process.pause(pauseMs);
  }
}
