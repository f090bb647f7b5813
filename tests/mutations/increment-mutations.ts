import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const model = `${kv}/store-model.property.test.ts`;
const api = 'packages/server/src/api/increment.test.ts';

/** Faults in increments. */
export const incrementMutations: readonly Mutation[] = [
  {
    name: 'increment-prolongs-the-key',
    fault:
      'each increment with a TTL gives the key a new lease, so the window of a busy rate limit never ends',
    edits: [
      {
        file: `${kv}/apply/increment.ts`,
        find: 'found === null && request.ttl > 0',
        replace: 'request.ttl > 0',
      },
    ],
    detectors: [tests(api), tests(model)],
  },
  {
    name: 'increment-passes-its-maximum',
    fault: 'an increment ignores its upper bound',
    edits: [{ file: `${kv}/apply/increment.ts`, find: ' || value > (request.max ?? value)', replace: '' }],
    detectors: [tests(api), tests(model)],
  },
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
        find: "if (ttl > 0) this.#timekeeper.granted(lease, nowMs, 'put');",
        replace: '',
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
        find: 'own.length > 0',
        replace: 'false',
      },
    ],
    detectors: [
      tests(`${kv}/commands/cluster-version.test.ts`),
      simulate(20, '--counters', '--versions', 'mixed'),
    ],
  },
];
