import { missing, type Operation, operation, QuorateError } from '@quorate/client';
import type { AccessPlan } from '../plan/plan.ts';
import {
  type AccessDecision,
  accessKeys,
  type AccessRecords,
  allAccessKeys,
  refusalCodes,
} from './access-record.ts';
import { outcomeOf, type Program } from './programs.ts';

/** Where a simple token has the revision of its login. */
const tokenRevisionOffset = 7;

/** What a call with a lease may need: the lease can have any of the keys. */
const anyWrite = operation.deleteRange(allAccessKeys, { previous: true });

/**
 * A program of a user whose permissions change. It makes calls or watches, and records what was allowed. Its client logs
 * in again when a member demands it.
 */
export class UserProgram {
  readonly #program: Program;
  readonly #user: string;
  readonly #plan: AccessPlan;
  readonly #records: AccessRecords;
  readonly #log: { readonly committedIndex: number };
  #lease = 0n;
  /** Where the latest call began that had a token. Any login that is under way began later. */
  #loggedInIndex = 0;

  constructor(parts: {
    readonly program: Program;
    readonly user: string;
    readonly plan: AccessPlan;
    readonly records: AccessRecords;
    /** Knows the highest index that any member has applied. */
    readonly log: { readonly committedIndex: number };
  }) {
    this.#program = parts.program;
    this.#user = parts.user;
    this.#plan = parts.plan;
    this.#records = parts.records;
    this.#log = parts.log;
  }

  /** Reads, writes and uses leases. Never resolves. */
  async call(): Promise<void> {
    const { process, random } = this.#program;
    for (let count = 0; count < this.#plan.callsMax; count += 1) {
      await process.sleep(random.exponential(this.#plan.thinkMeanMs));
      const kind = random.pick(['read', 'read', 'read', 'write', 'write', 'write', 'lease'] as const);
      if (kind === 'read') await this.#read();
      else if (kind === 'write') await this.#write(`${this.#user}.${count}`);
      else await this.#useLease();
    }
    await new Promise(() => undefined);
  }

  /** Watches one range after the other. Never resolves. */
  async watch(): Promise<void> {
    const { client, process, random } = this.#program;
    for (let seen = 0; ; ) {
      await process.sleep(random.exponential(this.#plan.watchMeanMs / 4));
      const range = this.#drawRange();
      const read = operation.range(range);
      const from = this.#begin();
      const startRevision = random.pick([0, 0, Math.max(0, seen - 10)]);
      const watch = client.watch(range, { startRevision, previous: true });
      // A watch that reports progress must be allowed, like one with events.
      const askLater = (): void => {
        watch.requestProgress();
        cancelAsking = process.clock.setTimer(random.pick([50, 400]), askLater);
      };
      let cancelAsking = process.clock.setTimer(5, askLater);
      process.clock.setTimer(random.exponential(this.#plan.watchMeanMs), () => void watch.close());
      let wasServed = false;
      const receive = async (): Promise<undefined> => {
        for await (const { revision } of watch.batches()) {
          this.#note(read, null, { revision });
          [seen, wasServed] = [revision, true];
        }
      };
      const error = await outcomeOf(receive());
      cancelAsking();
      if (error !== undefined) this.#noteError(read, error, from);
      if (error?.code === 'permission-denied' && wasServed) this.#records.watchersEnded += 1;
    }
  }

  async #read(): Promise<void> {
    const { client, random } = this.#program;
    const range = this.#drawRange();
    const serializable = random.chance(0.5);
    const read = operation.range(range, { serializable });
    const reading = random.chance(0.3)
      ? client.transaction().then(read).commit()
      : client.rangePage(range, { serializable });
    // A member allows a serializable read by what it has applied. It catches up before it refuses one.
    await this.#judge<{ revision: number }>(read, reading, (from, { revision }) =>
      serializable ? { revision } : from,
    );
  }

  async #write(value: string): Promise<void> {
    const { client, random } = this.#program;
    const [key, other] = [random.pick(accessKeys), random.pick(accessKeys)];
    const options = { previous: random.chance(0.5) };
    const put = operation.put(key, value, options);
    const get = operation.get(other);
    const conditions = [missing(random.pick(accessKeys))];
    switch (random.pick(['put', 'put', 'set', 'set', 'delete', 'transaction', 'nested'] as const)) {
      case 'put':
        return this.#judge(put, client.put(key, value, options));
      case 'set': {
        const setting = client.set(key, value).then(() => this.#records.sets.push(value));
        return this.#judge(operation.put(key, value), setting);
      }
      case 'delete': {
        const range = this.#drawRange();
        return this.#judge(operation.deleteRange(range, options), client.deleteRange(range, options));
      }
      case 'transaction': {
        const transaction = client
          .transaction()
          .if(...conditions)
          .then(put)
          .else(get);
        const same = operation.transaction({ conditions, success: [put], failure: [get] });
        return this.#judge(same, transaction.commit());
      }
      case 'nested': {
        const inner = operation.transaction({ conditions, success: [get], failure: [put] });
        return this.#judge(inner, client.transaction().then(inner).commit());
      }
    }
  }

  /** Which keys a lease has is known only in the log, where each command is checked. So only refusals are recorded. */
  async #useLease(): Promise<void> {
    const { client, random } = this.#program;
    const lease = this.#lease;
    const grant = async (): Promise<void> => {
      this.#lease = (await client.createLease({ ttlSeconds: random.pick([1, 2, 60]) })).id;
    };
    const renew = async (): Promise<unknown> => client.renewLease(lease);
    const revoke = async (): Promise<unknown> => client.revokeLease(lease);
    const put = async (): Promise<unknown> => client.put(random.pick(accessKeys), 'leased', { lease });
    const call = lease === 0n ? grant : random.pick([grant, revoke, put, put, renew, renew, renew]);
    await this.#judge(anyWrite, call(), () => null);
  }

  /**
   * Records the outcome of a call that has just begun. No index that was applied before the call may decide it, unless
   * `allowedFrom` names another start, or null if the success proves nothing.
   */
  async #judge<Result>(
    needs: Operation,
    call: Promise<Result>,
    allowedFrom = (from: number, _result: Result): AccessDecision['from'] | null => from,
  ): Promise<void> {
    const begun = this.#begin();
    const outcome = await outcomeOf(call);
    if (outcome instanceof QuorateError) return this.#noteError(needs, outcome, begun);
    const from = allowedFrom(begun, outcome);
    if (from !== null) this.#note(needs, null, from);
  }

  #noteError(needs: Operation, { code }: QuorateError, begun: number): void {
    const refusal = refusalCodes.find((one) => one === code);
    if (refusal === undefined) return;
    // The call may have joined the login of an earlier one that gave up.
    this.#note(needs, refusal, refusal === 'wrong-password' ? this.#loggedInIndex : begun);
  }

  /** Returns the index at which a call begins. */
  #begin(): number {
    const { committedIndex } = this.#log;
    if (this.#program.process.token !== null) this.#loggedInIndex = committedIndex;
    return committedIndex;
  }

  #note({ wire }: Operation, refusal: AccessDecision['refusal'], from: AccessDecision['from']): void {
    const { name, process } = this.#program;
    const { token } = process;
    const revision =
      token === null
        ? Infinity
        : Number(Buffer.from(token, 'base64url').readBigUInt64BE(tokenRevisionOffset));
    const author = { user: this.#user, revision };
    const to = this.#log.committedIndex;
    this.#records.decisions.push({ client: name, author, operation: wire, refusal, from, to });
  }

  #drawRange(): { readonly key: string } | { readonly prefix: string } {
    const { random } = this.#program;
    return random.chance(0.3) ? allAccessKeys : { key: random.pick(accessKeys) };
  }
}
