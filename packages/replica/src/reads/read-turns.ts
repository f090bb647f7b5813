import type { DiskWait, SlicedRead } from '@quorate/kv';
import type { Call } from '../call.ts';
import { LoadShedder, type QueueTicket } from '../load-shedder.ts';
import type { Clock } from '../ports.ts';
import { ReplicaError } from '../replica-error.ts';
import { stagesOf } from '../timing/call-stages.ts';
import { Rotation } from './rotation.ts';

/** The time for new reads in one iteration, in milliseconds. A single step may exceed it. */
const arrivalsMaxMs = 1;
/**
 * The most waiting reads. This is more than the calls and streams of one client, so that no client can keep others from
 * reading.
 */
const defaultWaitingMax = 65_536;

/** After so long, a read goes on without the records that it has waited for. */
const diskWaitMaxMs = 60_000;

/** Continues a read. */
type Wake = () => void;

/**
 * Schedules reads in turns, so that a long read does not delay other work. In each iteration, one long read does one
 * step, and the callers alternate. New reads have their own time in each iteration, so that a short read never waits
 * for long reads.
 */
export class ReadTurns {
  readonly #clock: Clock;
  readonly #waitingMax: number;
  readonly #arrived = new Rotation<Wake>();
  readonly #long = new Rotation<Wake>();
  readonly #arrivedLoad: LoadShedder;
  readonly #longLoad: LoadShedder;
  readonly #atDisk = new Set<Wake>();
  #arrivalsMs = 0;
  #isTurnDue = false;
  #isStopped = false;

  constructor(clock: Clock, waitingMax = defaultWaitingMax) {
    this.#clock = clock;
    this.#waitingMax = waitingMax;
    this.#arrivedLoad = new LoadShedder(clock);
    this.#longLoad = new LoadShedder(clock);
  }

  /**
   * Resolves with the result of the read. A short read usually runs at once. Rejects with the error of the read, or
   * with a ReplicaError `overloaded`, `timed-out`, `cancelled` or `stopped`. A read that has `wait` gets no turn while
   * it waits for the disk.
   */
  async run<Result>(read: SlicedRead<Result>, call: Call, wait?: DiskWait): Promise<Result> {
    const caller = call.caller ?? read;
    stagesOf(call)?.enter('apply');
    let load = this.#arrivedLoad;
    let ticket: QueueTicket | null = null;
    try {
      if (this.#isStopped || this.#arrived.size > 0 || this.#arrivalsMs >= arrivalsMaxMs) {
        ticket = enter(load, call, this.#arrived.aheadOf(caller));
        await this.#turn((wake) => this.#arrived.add(caller, wake));
        this.#check(call);
        load.serve(ticket);
        ticket = null;
      }
      let step = this.#begin(read);
      if (step.done === true) return step.value;
      load = this.#longLoad;
      ticket = enter(load, call, this.#long.aheadOf(caller));
      await this.#turn((wake) => this.#long.add(caller, wake));
      for (;;) {
        if (wait !== undefined && wait.until !== null) {
          await this.#disk(wait.until, call);
          wait.until = null;
          await this.#turn((wake) => this.#long.addAgain(caller, wake));
        }
        this.#check(call);
        step = read.next();
        if (step.done === true) break;
        await this.#turn((wake) => this.#long.addAgain(caller, wake));
      }
      load.serve(ticket);
      ticket = null;
      return step.value;
    } finally {
      if (ticket !== null) load.drop(ticket);
      read.return(undefined as never); // No effect if the read has ended.
    }
  }

  /** Ends all reads, because the member stops. */
  stop(): void {
    this.#isStopped = true;
    for (const wake of this.#atDisk) wake();
    for (const waiting of [this.#arrived, this.#long]) {
      while (waiting.size > 0) waiting.take()?.();
    }
  }

  #begin<Result>(read: SlicedRead<Result>): IteratorResult<undefined, Result> {
    const startedMs = this.#clock.monotonicMs();
    const step = read.next();
    this.#arrivalsMs += this.#clock.monotonicMs() - startedMs;
    if (this.#arrivalsMs < arrivalsMaxMs) this.#arrived.take()?.();
    this.#scheduleTurn();
    return step;
  }

  async #disk(until: Promise<void>, call: Call): Promise<void> {
    this.#check(call);
    const { promise, resolve } = Promise.withResolvers<void>();
    const leftMs = call.deadlineMs - this.#clock.monotonicMs();
    const timer = this.#clock.setTimer(Math.min(leftMs, diskWaitMaxMs), resolve);
    this.#atDisk.add(resolve);
    await Promise.race([until, promise]);
    this.#atDisk.delete(resolve);
    timer.cancel();
  }

  /** Waits for the next turn. `wait` adds the read to a queue. */
  async #turn(wait: (wake: Wake) => void): Promise<void> {
    if (this.#isStopped) return;
    if (this.#arrived.size + this.#long.size >= this.#waitingMax) {
      throw new ReplicaError('overloaded', `${this.#waitingMax} reads are waiting already`);
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    wait(resolve);
    this.#scheduleTurn();
    return promise;
  }

  #scheduleTurn(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.#clock.defer(() => {
      this.#isTurnDue = false;
      this.#arrivalsMs = 0;
      this.#arrived.take()?.();
      this.#long.take()?.();
      if (this.#arrived.size + this.#long.size > 0) this.#scheduleTurn();
    });
  }

  #check({ signal, deadlineMs }: Call): void {
    if (this.#isStopped) throw new ReplicaError('stopped', 'the member is stopping');
    if (signal?.aborted === true) throw new ReplicaError('cancelled', 'the caller gave up');
    if (this.#clock.monotonicMs() >= deadlineMs) {
      throw new ReplicaError('timed-out', 'the read was not finished before its deadline');
    }
  }
}

/** Throws `overloaded` if a client's read would wait for too long. */
function enter(load: LoadShedder, { caller, deadlineMs }: Call, ahead: number): QueueTicket {
  if (caller !== undefined && load.refuses(deadlineMs, ahead)) {
    throw new ReplicaError('overloaded', 'the reads before this one take too long');
  }
  return load.enter();
}
