import {
  exists,
  type Leadership,
  type Lease,
  type Lock,
  type LockOptions,
  operation,
  QuorateError,
} from '@quorate/client';
import type { LockPlan } from '../plan/plan.ts';
import type { FencedResource } from './fenced-resource.ts';
import { dataKey, dataValue, guardedKey, guardedValue, lockName, type LockRecords } from './lock-record.ts';
import { outcomeOf, type Program } from './programs.ts';
import { toText } from './requests.ts';

/** The mean pause between two questions who leads. */
const lookMeanMs = 100;

/**
 * A program that acquires a lock, and then writes to the guarded resources: to a key of the store, on the condition that
 * it holds the lock, and to a resource outside of the store. It is a bad one: its process stalls until its lease has
 * expired, and it ignores `lost`.
 *
 * Locks and elections use the same queue, as in etcd. So a holder may also lead and proclaim values, and all ask who leads.
 */
export class LockHolder {
  readonly #program: Program;
  readonly #plan: LockPlan;
  readonly #records: LockRecords;
  readonly #outside: FencedResource;

  constructor(program: Program, plan: LockPlan, records: LockRecords, outside: FencedResource) {
    this.#program = program;
    this.#plan = plan;
    this.#records = records;
    this.#outside = outside;
  }

  /** Takes one turn after the other. Returns to let the process die, usually with the lock. */
  async run(): Promise<void> {
    const { client, process, random } = this.#program;
    void this.#lookWhoLeads();
    if (random.chance(0.1)) await outcomeOf(client.put(dataKey, dataValue));
    do {
      await process.sleep(random.integer(300));
    } while ((await outcomeOf(this.#takeTurn())) === 'released');
  }

  async #takeTurn(): Promise<'released' | 'kept'> {
    const { client, random } = this.#program;
    const { ttlSeconds } = this.#plan;
    const options = random.chance(0.5) ? { ttlSeconds } : { lease: await client.grantLease({ ttlSeconds }) };
    // A second call of the same program, on the same lease if one is given.
    const beside = random.chance(0.3) ? outcomeOf(this.#runFunction(options)) : null;
    if ((await this.#hold(options)) === 'kept') return 'kept';
    await beside;
    options.lease?.abandon();
    return 'released';
  }

  async #runFunction(options: LockOptions): Promise<void> {
    const { name, client, process, random, kernel } = this.#program;
    const askedUs = kernel.nowUs;
    const finished = await client.lock(
      lockName,
      async ({ fencingToken: token }) => {
        this.#records.turns.push({ client: name, token, askedUs, toldUs: kernel.nowUs });
        this.#mayStall();
        await process.sleep(random.integer(this.#plan.holdMaxMs));
        this.#sendOutside(token, 0);
        return { client: name, token, endedUs: kernel.nowUs };
      },
      options,
    );
    this.#records.finished.push(finished);
  }

  /** Instead of `run`: asks with `waitMs` again and again, under a lease that outlasts outages. */
  async runImpatiently(): Promise<void> {
    const { client, process, random } = this.#program;
    await process.sleep(random.integer(300));
    const lease = await outcomeOf(client.grantLease({ ttlSeconds: 8 }));
    if (lease instanceof QuorateError) return;
    while (!lease.lost.aborted) {
      const end = await outcomeOf(this.#runFunction({ lease, waitMs: random.pick([2, 200, 800]) }));
      if (end instanceof QuorateError) await this.#awaitWithdrawal(lease);
      await process.sleep(random.integer(100));
    }
  }

  async #awaitWithdrawal(lease: Lease): Promise<void> {
    const { name, client, process } = this.#program;
    const withdrawal = { client: name, key: `${lockName}/${lease.id.toString(16)}`, timesFound: 0 };
    this.#records.withdrawals.push(withdrawal);
    let inARow = 0;
    while (!lease.lost.aborted) {
      // A write, because a read does not show that the cluster could have deleted the key.
      const probe = client.transaction().if(exists(withdrawal.key)).then(operation.delete('locks/none'));
      const answer = await outcomeOf(probe.commit());
      if (answer instanceof QuorateError) inARow = 0;
      else if (answer.succeeded) inARow += 1;
      else return;
      withdrawal.timesFound = Math.max(withdrawal.timesFound, inARow);
      await process.sleep(100);
    }
  }

  async #hold(options: LockOptions): Promise<'released' | 'kept'> {
    const { name, client, process, random, kernel, trace } = this.#program;
    const { actsMax, holdMaxMs } = this.#plan;
    const askedUs = kernel.nowUs;
    const acquiring = random.pick<() => Promise<Lock | Leadership>>([
      async () => client.lock(lockName, options),
      async () => (await client.tryLock(lockName, options)) ?? client.lock(lockName, options),
      async () => client.campaign(lockName, '', options),
      async () => client.campaign(lockName, '', options),
    ])();
    this.#mayStall();
    const holder = await acquiring;
    const token = holder.fencingToken;
    this.#records.turns.push({ client: name, token, askedUs, toldUs: kernel.nowUs });
    trace.detail(name, () => `has the lock, token ${token}`);
    for (let acts = random.between(1, actsMax); acts > 0; acts -= 1) {
      this.#mayStall();
      await process.sleep(random.integer(holdMaxMs));
      this.#sendOutside(token, random.integer(200_000));
      if ('proclaim' in holder && random.chance(0.5))
        await this.#proclaim(holder, `${name}.${token}.${acts}`);
      else await this.#write(holder, guardedValue(toText(holder.key), token, acts));
    }
    if (random.chance(0.3)) return 'kept';
    await ('proclaim' in holder ? holder.resign() : holder.release());
    return 'released';
  }

  /** A duplicate of the message arrives when the lease could have expired, so often after one of a later holder. */
  #sendOutside(token: number, delayUs: number): void {
    const { name, kernel } = this.#program;
    const arrive = (): void => this.#outside.act(name, token);
    kernel.schedule(delayUs, arrive);
    kernel.schedule(delayUs + this.#plan.ttlSeconds * 2_000_000, arrive);
  }

  #mayStall(): void {
    const { process, random } = this.#program;
    const { stallChance, ttlSeconds } = this.#plan;
    if (random.chance(stallChance)) process.pause(ttlSeconds * 1000 * random.pick([0.9, 1.5, 3]));
  }

  async #write(holder: Lock | Leadership, value: string): Promise<void> {
    const { name, client } = this.#program;
    const answer = await outcomeOf(client.put(guardedKey, value, { held: holder.held }));
    const isAccepted = !(answer instanceof QuorateError);
    if (!isAccepted && answer.code !== 'not-owner') throw answer;
    const revision = isAccepted ? answer.revision : 0;
    this.#records.acts.push({ client: name, token: holder.fencingToken, value, isAccepted, revision });
  }

  async #proclaim(leadership: Leadership, value: string): Promise<void> {
    const { name, kernel } = this.#program;
    await leadership.proclaim(value);
    const token = leadership.fencingToken;
    const key = toText(leadership.key);
    this.#records.proclamations.push({ client: name, key, token, value, toldUs: kernel.nowUs });
  }

  async #lookWhoLeads(): Promise<void> {
    const { name, client, process, random, kernel } = this.#program;
    for (;;) {
      await process.sleep(random.exponential(lookMeanMs));
      const askedUs = kernel.nowUs;
      const leader = await outcomeOf(client.leader(lockName));
      if (leader === null || leader instanceof QuorateError) continue;
      const { fencingToken: token, entry } = leader;
      const seen = { token, revision: entry.modRevision, value: entry.text() };
      this.#records.sightings.push({ client: name, ...seen, askedUs, toldUs: kernel.nowUs });
    }
  }
}
