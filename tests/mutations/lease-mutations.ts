import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, simulate, tests } from './mutation.ts';

const replica = 'packages/replica/src';
const leases = `${replica}/leases`;
const caller = 'packages/client/src/calls/caller.ts';
const kv = 'packages/kv/src';
const leaseTests = `${leases}/*.test.ts`;
const kvTests = [
  'packages/kv/src/leases/leases.test.ts',
  'packages/kv/src/store-model.property.test.ts',
] as const;

/** Faults in keeping leases alive and in ending them. */
export const leaseMutations: readonly Mutation[] = [
  {
    name: 'lease-clock-survives-the-leader',
    fault: 'a member that is deposed goes on to decide about leases in its old term, until it leads again',
    edits: [
      {
        file: `${leases}/lease-service.ts`,
        find: 'if (isDeposed) this.#timekeeper.end();',
        replace: 'if (isDeposed) this.#timekeeper.takeExpired(0);',
      },
      {
        file: `${leases}/lease-service.ts`,
        find: 'if (leader !== null && leader !== memberId) return there(leader, attempt);',
        replace:
          'if (this.#timekeeper.term === null && leader !== null && leader !== memberId) return there(leader, attempt);',
      },
    ],
    detectors: [tests(leaseTests), simulate(300, '--faults', 'transfer,partition,crash')],
  },
  {
    name: 'lease-begins-anew',
    fault: 'a new leader gives every lease its whole TTL again: its checkpoint is ignored',
    edits: [
      {
        file: `${leases}/lease-timekeeper.ts`,
        find: 'deadlineMs: sinceMs + remainingMs,',
        replace: 'deadlineMs: sinceMs + lease.ttlSeconds * 1000,',
      },
    ],
    detectors: [tests(leaseTests), simulateOnly('lessors', 100, '--faults', 'transfer,crash')],
  },
  {
    name: 'lease-checkpoint-outlives-renewal',
    fault: 'a lease is kept alive without undoing its checkpoint, so that a new leader ends it early',
    edits: [
      {
        file: `${leases}/lease-timekeeper.ts`,
        find: 'return lease.remainingMs === lease.ttlSeconds * 1000 && lessProposed === lessUndone;',
        replace: 'return lessProposed >= lessUndone;',
      },
    ],
    detectors: [tests(leaseTests), simulateOnly('lessors', 400, '--operations', '60')],
  },
  {
    name: 'lease-ended-by-a-deposed-leader',
    fault:
      'the decision of a leader to end a lease counts in later terms, too, and is proposed again in them',
    edits: [
      {
        file: 'packages/kv/src/apply/lease-commands.ts',
        find: 'if (expiredInTerm === 0 || expiredInTerm === term) {',
        replace: 'if (expiredInTerm <= term) {',
      },
    ],
    detectors: [tests(...kvTests), simulate(300)],
  },
  {
    name: 'lease-renewed-without-confirmation',
    fault: 'a leader keeps a lease alive without confirming that it still leads (as in etcd 15247)',
    edits: [
      {
        file: `${leases}/lease-service.ts`,
        find: '    // Another member may be the leader and have ended the lease (dissertation, section 6.4).\n    await this.#driver.linearize(call, noKeys);\n',
        replace: '',
      },
    ],
    detectors: [tests(leaseTests), simulate(300)],
  },
  {
    name: 'lease-ended-for-its-predecessor',
    fault: 'the end of an expired lease hits a new lease with the same id',
    edits: [{ file: `${leases}/unapplied-grants.ts`, find: ' && !this.mayReplace(id);', replace: ';' }],
    detectors: [tests(`${leases}/lease-service.test.ts`), simulate(100)],
  },
  {
    name: 'lease-renewed-after-expiry',
    fault: 'a lease that has expired is kept alive while its end is on its way (as in etcd before 3.5.23)',
    edits: [
      {
        file: `${leases}/lease-timekeeper.ts`,
        find: 'if (this.#leftMs(timed, nowMs) <= 0 && !timed.isExpired) {',
        replace: 'if (this.#leftMs(timed, nowMs) <= -60_000 && !timed.isExpired) {',
      },
    ],
    detectors: [tests(leaseTests), simulate(300)],
  },
  {
    name: 'lease-expires-early',
    fault: 'a lease is counted from when it was asked for last but one',
    edits: [
      {
        file: `${leases}/lease-timekeeper.ts`,
        find: 'timed.deadlineMs = sinceMs + lease.ttlSeconds * 1000;',
        replace: 'timed.deadlineMs += lease.ttlSeconds * 500;',
      },
    ],
    detectors: [simulateOnly('lessors', 100, '--operations', '60'), tests(leaseTests)],
  },
  {
    name: 'lease-never-ends',
    fault: 'leases that were granted before the leader led are not looked at',
    edits: [
      {
        file: `${leases}/lease-timekeeper.ts`,
        find: 'this.#checkEndTime(next.value, this.#timedLease(next.value), nowMs);',
        replace: '',
      },
    ],
    detectors: [simulateOnly('lessors', 100, '--operations', '60'), tests(leaseTests)],
  },
  {
    name: 'lease-leaves-a-key',
    fault: 'the end of a lease deletes all of its keys but the last',
    edits: [
      {
        file: 'packages/kv/src/apply/lease-commands.ts',
        find: 'map.deleteKeys(keys);\n  map.leases.remove(lease.id);',
        replace:
          'map.deleteKeys(keys.slice(0, -1));\n    for (const key of lease.keys) map.leases.detach(key);\n  map.leases.remove(lease.id);',
      },
    ],
    detectors: [simulateOnly('lessors', 100, '--operations', '60'), tests(...kvTests)],
  },
  {
    name: 'lease-keeps-a-detached-key',
    fault: 'a put without a lease does not detach the key from the lease that it had',
    edits: [
      {
        file: 'packages/kv/src/mvcc/versioned-map.ts',
        find: 'if (lease !== 0n || this.leases.hasKeys) this.leases.attach(',
        replace: 'if (lease !== 0n) this.leases.attach(',
      },
    ],
    detectors: [simulateOnly('lessors', 100, '--operations', '60'), tests(...kvTests)],
  },
  {
    name: 'put-with-ttl-not-timed',
    fault: 'a leader that leads already forgets the leases that are granted with a put',
    edits: [
      {
        file: `${replica}/leases/lease-service.ts`,
        find: 'this.#timekeeper.granted(id, nowMs, use);',
        replace: "if (command.body.$case !== 'putWithTtl') this.#timekeeper.granted(id, nowMs, use);",
      },
    ],
    detectors: [simulateOnly('lessors', 100, '--operations', '60')],
  },
  {
    name: 'put-with-ttl-apart',
    fault: 'a put that is granted its lease is under no lease',
    edits: [
      {
        file: `${kv}/apply/lease-commands.ts`,
        find: '  return executePut(map, put, answer);',
        replace: '  return executePut(map, { ...put, lease: 0n }, answer);',
      },
    ],
    detectors: [simulateOnly('lessors', 100, '--operations', '60')],
  },
  {
    name: 'renewal-waits-behind-bulk-work',
    fault: 'renewals share the slots of other calls, so a leader loses its term to its own import',
    edits: [
      { file: caller, find: 'this.#renewals.acquire(', replace: 'this.limiter.acquire(' },
      { file: caller, find: 'this.#renewals.release(', replace: 'this.limiter.release(' },
    ],
    detectors: [simulateOnly('keys', 3, '--bulk')],
  },
  {
    name: 'late-lease-counted-from-the-answer',
    fault:
      'after a slow grant, the client counts the TTL from the answer to its renewal, and so outlasts the lease',
    edits: [
      {
        file: 'packages/client/src/keys/lease.ts',
        find: '? grant : { ...grant, askedMs };',
        replace: '? grant : { ...grant, askedMs: caller.settings.clock.nowMs() };',
      },
    ],
    detectors: [tests('packages/client/src/keys/lease.test.ts')],
  },
];
