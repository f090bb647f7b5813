import { type FastWrite, kvService } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { PreparedCall, UnaryCall } from '../calls/prepared-call.ts';
import { sendSoon } from '../clock.ts';
import { type Path, PathChoice, Sample } from './path-choice.ts';
import { putCall } from './put-batch.ts';
import type { PutBatcher } from './put-batcher.ts';
import { RecordBatch } from './record-batch.ts';
import { VoterTracker } from './voter-tracker.ts';

/** The voters refuse a larger write. */
const writeMaxBytes = 256 * 1024;

type FastOperation = NonNullable<FastWrite['operation']>;

/**
 * Sends writes whose response is not needed. They go to all voters at once if the cluster offers that path and it is
 * faster. Otherwise they go to the leader, like ordinary puts and deletions.
 */
export class FastWriter {
  readonly #caller: Caller;
  readonly #puts: PutBatcher;
  readonly #voters: VoterTracker;
  readonly #choice: PathChoice;
  #batch: RecordBatch | null = null;
  #lastTimestamp = 0;

  constructor(caller: Caller, puts: PutBatcher) {
    this.#caller = caller;
    this.#puts = puts;
    this.#voters = new VoterTracker(caller);
    this.#choice = new PathChoice(caller.settings.clock);
  }

  /** Throws `invalid-argument`, `cancelled` or `request-too-large`, or rejects with them. */
  write(operation: FastOperation, options: CallOptions): Promise<void> {
    const { clock } = this.#caller.settings;
    const { key } = operation.$case === 'put' ? operation.put : operation.deleteRange;
    const choice = this.#voters.isOffered ? this.#choice.next() : 'voters';
    const chosen = choice instanceof Sample ? choice.path : choice;
    // The voters may refuse one write and accept the next, so concurrent writes to one key go to the leader.
    const path = this.#possiblePath(this.#caller.sender.order.isBusy(key) ? 'leader' : chosen, operation);
    const written =
      path === 'voters' ? this.#toVoters(operation, options) : this.#toLeader(operation, options);
    const sample = choice instanceof Sample && path === chosen ? choice : null;
    const beganMs = sample === null ? 0 : clock.nowMs();
    sample?.begin();
    const end = (): void => {
      sample?.end(clock.nowMs() - beganMs);
    };
    return written.then(end, (error: unknown) => {
      end();
      throw error;
    });
  }

  close(): void {
    this.#voters.close();
  }

  #possiblePath(wanted: Path, operation: FastOperation): Path {
    if (wanted === 'leader') return wanted;
    if (operation.$case === 'put' && operation.put.value.length > writeMaxBytes) return 'leader';
    return this.#batch !== null || this.#voters.ready() !== null ? 'voters' : 'leader';
  }

  #toLeader(operation: FastOperation, options: CallOptions): Promise<unknown> {
    return operation.$case === 'put'
      ? this.#puts.put(operation.put, options)
      : this.#caller.call(callOf(operation), options);
  }

  #toVoters(operation: FastOperation, options: CallOptions): Promise<void> {
    const call = this.#caller.prepare(callOf(operation), options);
    const wait = this.#caller.admit(call.ticket, call, call.signal);
    return wait === null ? this.#add(call) : wait.then(() => this.#add(call));
  }

  /**
   * Adds a write that has its slot to the batch of this iteration. Without a client session, falls back to an ordinary
   * call, which opens one.
   */
  #add(call: PreparedCall): Promise<void> {
    const caller = this.#caller;
    caller.heldWrites?.sendIndividually();
    const id = (call.writeId = caller.sessions.next());
    // The voters check no predecessors.
    if (id === null || (call.ticket !== null && call.ticket.blocker !== null))
      return caller.begin(call, () => undefined);
    if (this.#batch?.takes(call, id) === false) this.#send();
    if (this.#batch === null) {
      const voters = this.#voters.ready();
      if (voters === null) return caller.begin(call, () => undefined);
      this.#batch = new RecordBatch(caller, this.#voters, voters, id.session);
      sendSoon(caller.settings.clock, () => this.#send());
    }
    return this.#batch.add(call, id, this.#nextTimestamp());
  }

  #send(): void {
    const batch = this.#batch;
    this.#batch = null;
    batch?.send();
  }

  /** Microseconds since 1970, strictly increasing. */
  #nextTimestamp(): number {
    const nowUs = Math.floor(this.#caller.settings.clock.dateMs() * 1000);
    return (this.#lastTimestamp = Math.max(nowUs, this.#lastTimestamp + 1));
  }
}

function callOf(operation: FastOperation): UnaryCall<object, object> {
  if (operation.$case === 'put') return putCall(operation.put);
  const method = kvService.methods.deleteRange;
  return { method, request: operation.deleteRange, kind: 'session-write', to: 'leader' };
}
