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
    name: 'renewal-waits-for-a-deposed-leader',
    fault: 'a renewal waits for a leader that hangs, although there is a new one',
    edits: [
      {
        file: `${leases}/leader-waits.ts`,
        find: 'for (const controller of this.#running) controller.abort(null);',
        replace: '',
      },
    ],
    detectors: [tests(leaseTests)],
  },
  {
    name: 'handover-entry-by-entry',
    fault: 'a busy leader in the mode vanilla hands over so slowly that renewed leases end',
    edits: [
      {
        file: 'packages/raft/src/replication.ts',
        find: 'if (!isTransferring(step)) return appendMaxEntries;',
        replace: 'return appendMaxEntries;',
      },
    ],
    detectors: [tests('packages/raft/src/transfer.test.ts')],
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
    name: 'refused-lease-checkpoint-is-lost',
    fault:
      'an overloaded leader never logs the remaining time, so the next one gives the lease its whole TTL',
    edits: [
      {
        file: `${leases}/lease-expiry.ts`,
        find: 'if (isInNoLog) this.#timekeeper.putBackCheckpoints(ids);',
        replace: '',
      },
    ],
    detectors: [tests(leaseTests)],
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
    name: 'leases-ended-together-by-a-deposed-leader',
    fault: 'the decision of a leader to end many leases counts in other terms, too',
    edits: [
      { file: `${kv}/apply/lease-commands.ts`, find: 'if (expiry.term !== term) return;', replace: '' },
    ],
    detectors: [tests(...kvTests)],
  },
  {
    name: 'leases-ended-together-too-early',
    fault: 'a leader ends many leases in one entry although a member may not understand that',
    edits: [
      { file: `${leases}/lease-expiry.ts`, find: 'canBatch ? entryMaxLeases : 1', replace: 'entryMaxLeases' },
    ],
    detectors: [tests(leaseTests)],
  },
  {
    name: 'leases-in-one-lane',
    fault: 'a lock that expires waits behind a mass of other leases',
    edits: [
      {
        file: `${leases}/lease-timekeeper.ts`,
        find: 'Math.floor(Math.log2(ttlSeconds)) * leaseUses.length + leaseUses.indexOf(use)',
        replace: '0',
      },
    ],
    detectors: [tests(leaseTests)],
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
    name: 'lease-clock-ignores-queued-entries',
    fault: 'leases expire while their renewals wait behind many small deletions',
    edits: [{ file: `${leases}/lease-clock.ts`, find: 'core.commit ?? ', replace: '' }],
    detectors: [tests(`${leases}/lease-clock.test.ts`)],
  },
  {
    name: 'lease-clock-never-stops',
    fault: 'leases expire while their renewals wait behind a large deletion',
    edits: [
      { file: `${leases}/lease-clock.ts`, find: 'return nowMs - this.#stoppedMs;', replace: 'return nowMs;' },
    ],
    detectors: [tests(`${leases}/lease-clock.test.ts`)],
  },
  {
    name: 'split-date-decides-for-good',
    fault: 'a leader that began while the voters disagreed never counts the downtime',
    edits: [
      { file: `${leases}/lease-timekeeper.ts`, find: 'this.#leadership.uncertaintyMs > 0', replace: 'false' },
    ],
    detectors: [tests(`${leases}/wall-clock-leases.test.ts`)],
  },
  {
    name: 'checkpoint-erases-downtime',
    fault: 'a checkpoint moves the end of a key while the voters disagree',
    edits: [
      {
        file: `${leases}/lease-timekeeper.ts`,
        find: ' || wouldExtend(this.#store.lease(timed.id), leftMs, wallTime)',
        replace: '',
      },
    ],
    detectors: [tests(`${leases}/wall-clock-leases.test.ts`)],
  },
  {
    name: 'ttl-stops-in-a-backlog',
    fault: 'a long deletion is added to the TTL of every key',
    edits: [{ file: `${leases}/lease-timekeeper.ts`, find: ' + this.#clock.stoppedMs', replace: '' }],
    detectors: [tests(`${leases}/wall-clock-leases.test.ts`)],
  },
  {
    name: 'pause-goes-unnoticed',
    fault: 'the first request after a pause finds expired keys',
    edits: [
      {
        file: `${leases}/expiry-gate.ts`,
        find: 'nowMs - this.#currentMs <= this.#toleratedMs',
        replace: 'true',
      },
    ],
    detectors: [tests(`${leases}/wall-clock-leases.test.ts`)],
  },
  {
    name: 'first-ttl-has-the-own-date',
    fault: 'a member stamps a key before it has compared the clocks, so a new leader may delete it at once',
    edits: [{ file: `${leases}/wall-time-gate.ts`, find: '#isOpen = false;', replace: '#isOpen = true;' }],
    detectors: [tests(`${leases}/wall-clock-leases.test.ts`)],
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
        find: "        if (response?.$case === 'putWithTtl') this.#timekeeper.granted(response.lease, nowMs, 'put');\n",
        replace: '',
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
];
