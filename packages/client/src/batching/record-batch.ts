import { BinaryWriter, kvService, RecordRequest, type RecordResponse } from '@quorate/protocol';
import { Acknowledgements } from './acknowledgements.ts';
import type { Caller } from '../calls/caller.ts';
import { setAnswerTimer } from '../clock.ts';
import type { ClientSession, WriteId } from '../sessions/client-session.ts';
import type { PreparedCall } from '../calls/prepared-call.ts';
import { QuorateError } from '../quorate-error.ts';
import { operationsMax, requestsMaxBytes } from '../transport/operation-message.ts';
import type { RecordListener } from './record-stream.ts';
import type { Voters, VoterTracker } from './voter-tracker.ts';
import { publishRetryAtLeader } from '../diagnostics/request-events.ts';

/** The tags of a write in a RecordRequest, and of its fields. */
const tags = { write: 34, sequence: 8, nonce: 16, timestamp: 24, put: 34, deleteRange: 42 };

/** A class, because it waits for an answer: see `PreparedCall`. */
class RecordedWrite {
  readonly call: PreparedCall;
  readonly sequence: number;
  readonly resolve: (end: Promise<void> | undefined) => void;
  onAbort: (() => void) | null = null;

  constructor(call: PreparedCall, sequence: number, resolve: RecordedWrite['resolve']) {
    this.call = call;
    this.sequence = sequence;
    this.resolve = resolve;
  }
}

/**
 * Writes of one session that travel to all voters in one message, which is encoded once. They share a timer and the count
 * of acknowledgements. A write that the voters do not complete continues as an ordinary call, with the same id.
 */
export class RecordBatch implements RecordListener {
  lateAtMs = Infinity;
  readonly #caller: Caller;
  readonly #tracker: VoterTracker;
  readonly #voters: Voters;
  readonly #session: ClientSession;
  readonly #writer = new BinaryWriter();
  /** The writes that are neither complete nor sent to the leader. */
  readonly #open = new Set<RecordedWrite>();
  #size = 0;
  #deadlineMs = Infinity;
  #sentMs = 0;
  #cancelTimer: (() => void) | null = null;
  readonly #answers: RecordResponse[] = [];
  #unanswered = 0;
  /** Whether a voter may have writes that it did not acknowledge. */
  #isUncertain = false;
  #isComplete = false;

  constructor(caller: Caller, tracker: VoterTracker, voters: Voters, session: ClientSession) {
    this.#caller = caller;
    this.#tracker = tracker;
    this.#voters = voters;
    this.#session = session;
    const { id, firstIncomplete } = session;
    RecordRequest.encode({ voters: [...voters.ids], session: id, firstIncomplete, writes: [] }, this.#writer);
  }

  takes({ body }: PreparedCall, { session }: WriteId): boolean {
    const hasRoom = this.#size < operationsMax && this.#writer.length + body.length <= requestsMaxBytes;
    return hasRoom && session === this.#session;
  }

  /** Adds a put or a deletion that already has its slot. The batch releases the slot when the write ends. */
  add(call: PreparedCall, { sequence, nonce }: WriteId, timestamp: number): Promise<void> {
    const writer = this.#writer.uint32(tags.write).fork();
    writer.uint32(tags.sequence).uint64(sequence).uint32(tags.nonce).uint32(nonce);
    writer.uint32(tags.timestamp).uint64(timestamp);
    writer.uint32(call.path === kvService.methods.put.path ? tags.put : tags.deleteRange);
    writer.bytes(call.body).join();
    this.#size += 1;
    this.#deadlineMs = Math.min(this.#deadlineMs, call.deadlineMs);
    return new Promise((resolve) => {
      const write = new RecordedWrite(call, sequence, resolve);
      this.#open.add(write);
      call.signal?.addEventListener('abort', (write.onAbort = () => this.#askLeader(write, true)));
    });
  }

  /** No write may be added afterwards. */
  send(): void {
    const { clock } = this.#caller.settings;
    const request = this.#writer.finish();
    const streams = this.#voters.streams.filter(({ isReady }) => isReady);
    this.#unanswered = streams.length;
    if (streams.length < this.#voters.needed) {
      for (const write of this.#open) this.#askLeader(write, false);
      return;
    }
    this.#sentMs = clock.nowMs();
    const patienceMs = this.#tracker.adaptiveTimeout.ms;
    this.lateAtMs = this.#sentMs + patienceMs;
    // Keep half of the remaining time for the fallback to the leader.
    const waitMs = Math.min(patienceMs, (this.#deadlineMs - this.#sentMs) / 2);
    this.#cancelTimer = setAnswerTimer(clock, waitMs, () => this.#giveUp());
    for (const stream of streams) stream.send(request, this);
  }

  answered(response: RecordResponse | 'refused' | 'lost'): void {
    if (this.#isComplete) return;
    this.#unanswered -= 1;
    this.#isUncertain ||= typeof response === 'string' ? response === 'lost' : response.mayHaveOthers;
    if (typeof response !== 'string') this.#answers.push(response);
    const hasAll = ({ acknowledged }: RecordResponse): boolean => acknowledged.length === this.#size;
    if (this.#areEnough(this.#answers.filter(hasAll))) {
      this.#isComplete = true;
      this.#tracker.adaptiveTimeout.note(this.#caller.settings.clock.nowMs() - this.#sentMs);
      for (const write of this.#open) this.#complete(write);
    } else if (this.#unanswered === 0 || !this.#answers.every(hasAll)) {
      for (const write of this.#open) this.#judge(write);
    }
    if (this.#open.size === 0) this.#cancelTimer?.();
  }

  #judge(write: RecordedWrite): void {
    const holders = this.#answers.filter(({ acknowledged }) => acknowledged.includes(write.sequence));
    if (this.#areEnough(holders)) this.#complete(write);
    else if (this.#unanswered === 0) this.#askLeader(write, this.#isUncertain || holders.length > 0);
  }

  #areEnough(answers: readonly RecordResponse[]): boolean {
    const acknowledgements = new Acknowledgements(this.#voters.needed);
    return answers.some(({ member, term, leads }) => acknowledgements.add(member, term, leads));
  }

  #giveUp(): void {
    for (const write of this.#open) this.#askLeader(write, true);
  }

  #complete(write: RecordedWrite): void {
    this.#remove(write);
    this.#caller.end(write.call);
    write.resolve(undefined);
  }

  #askLeader(write: RecordedWrite, mayHaveEffect: boolean): void {
    this.#remove(write);
    this.#tracker.refresh();
    if (mayHaveEffect) {
      const message = 'some members did not answer a write, which may or may not have taken effect';
      write.call.uncertain = new QuorateError('unknown-outcome', message);
    }
    if (write.call.signal?.aborted !== true) publishRetryAtLeader(write.call);
    write.resolve(this.#caller.begin(write.call, () => undefined));
  }

  #remove(write: RecordedWrite): void {
    this.#open.delete(write);
    if (write.onAbort !== null) write.call.signal?.removeEventListener('abort', write.onAbort);
  }
}
