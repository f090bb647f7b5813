import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';

/** Faults in increments. */
export const incrementMutations: readonly Mutation[] = [
  {
    name: 'increment-is-retried-without-a-session',
    fault: 'the client retries an increment like a read, so it counts twice if an answer is lost',
    edits: [
      {
        file: 'packages/client/src/keys/increment.ts',
        find: "kind: 'session-write'",
        replace: "kind: 'read'",
      },
    ],
    detectors: [simulate(20, '--counters')],
  },
  {
    name: 'lease-of-a-transaction-is-not-timed',
    fault:
      'the leader does not time the leases that transactions grant, so their keys stay until the next election',
    edits: [
      {
        file: 'packages/replica/src/leases/lease-service.ts',
        find: 'this.#timekeeper.granted(id, nowMs, use);',
        replace: "if (command.body.$case !== 'txn') this.#timekeeper.granted(id, nowMs, use);",
      },
    ],
    detectors: [simulate(20, '--counters')],
  },
  {
    name: 'increment-needs-no-version',
    fault: 'an increment gets into the log while a member runs a release that would refuse it',
    edits: [
      {
        file: `${kv}/commands/cluster-version.ts`,
        find: 'extensions.length > 0',
        replace: 'false',
      },
    ],
    detectors: [tests(`${kv}/commands/cluster-version.test.ts`)],
  },
];
