import type { AcceptedDifference } from './verdict.ts';

const dataBelowLock =
  'The old result was wrong: any key below the name counted as a candidate, so data there blocked a lock for ever. ' +
  'The test makes its rival with a plain put, while every client names a candidate after its lease.';
const unrequestedProgress =
  'The fake member reports progress that the watch did not ask for, and the test expects a batch for it. ' +
  'Such batches are promised only with the option `progress` or after `requestProgress`.';
const wording =
  'The wording of a message is no promise. The code of the error and the exit code are the same.';

/** A difference belongs here only if the old result was wrong, or if the test depends on something that is no promise. */
export const acceptedDifferences: readonly AcceptedDifference[] = [
  {
    releases: ['0.2.0'],
    file: 'client/src/coordination/ownership.test.ts',
    tests: ['a wait ends at its time limit if no member answers'],
    hanging: [
      'observe continues after an outage',
      'if the place in the queue is lost, the client takes a new one, unless the lease was given',
      'a wait reads the queue again after a restore',
    ],
    reason: dataBelowLock,
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/keys/watch/watch.test.ts',
    hanging: ['an observer reads the leader again after a restore'],
    reason: dataBelowLock,
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/keys/watch/watch.test.ts',
    tests: ['events that a progress report has overtaken are delivered, as etcd 3.4 needs'],
    hanging: [
      'a batch has all events of a revision, even if the server sends them in fragments',
      'after a failure, the watch continues at another endpoint after the last event',
    ],
    reason: unrequestedProgress,
  },
  {
    releases: ['0.2.0', '0.3.0'],
    file: 'client/src/batching/put-batcher.test.ts',
    tests: ['the plain puts of a turn travel as one operation, also beside reads'],
    reason: 'It compares a whole decoded request, which has gained the optional field `predecessors`.',
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/batching/record-batch.test.ts',
    tests: ['at a change of path, a write follows the one on its key that is under way'],
    reason: 'The order of the two writes is promised, and kept. Which path the second one takes is not.',
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/calls/login.test.ts',
    tests: ['a call gives up if members refuse each new token'],
    reason:
      'The call fails as before. The number of its logins is no promise, and differs if a proxy may be in between.',
  },
  {
    releases: ['0.2.0', '0.3.0'],
    file: 'client/src/method-options.test.ts',
    tests: [
      'every method refuses a function or a number in place of its options, and a callback behind them',
    ],
    reason: 'It fails for each method that the client has gained.',
  },
  {
    releases: ['0.3.0'],
    file: 'client/src/calls/cluster-guard.test.ts',
    tests: [
      'a client follows only the successor of its cluster, and warns of that',
      'of the first requests to one address, only those that one cluster answers count',
    ],
    reason: 'They construct the internal class `ClusterGuard`.',
  },
  {
    releases: ['0.2.0', '0.3.0'],
    file: 'client/src/coordination/ownership.test.ts',
    tests: ['a wait ends at its time limit during an outage'],
    reason: wording,
  },
  {
    releases: ['0.2.0'],
    file: 'adapters/src/express-rate-limit.test.ts',
    tests: ['a counter belongs to its window, expires, and never falls below zero'],
    reason:
      'A store with `windowMs: 0` never counted: each request failed. Now `init` reports that mistake as well.',
  },
  {
    releases: ['0.2.0'],
    file: 'adapters/src/unstorage.test.ts',
    tests: ['goes on watching after a gap, and tells when it cannot'],
    reason:
      'The client also warns that it follows a restored cluster. Which warning of a process comes next is no promise.',
  },
  {
    releases: ['0.2.0', '0.3.0'],
    file: 'client/src/method-options.test.ts',
    tests: ['a range is refused if a part of it would be lost'],
    reason: wording,
  },
  {
    releases: ['0.2.0'],
    file: 'bench/bench-options.test.ts',
    tests: ['options that contradict each other'],
    reason: wording,
  },
  {
    releases: ['0.2.0'],
    file: 'commands/certs.test.ts',
    tests: ['mistakes in "certs create" are reported in one line'],
    reason: wording,
  },
  {
    releases: ['0.2.0'],
    file: 'commands/undo.long.test.ts',
    tests: [
      'changes nothing without consent, or with a mistake in the command',
      'a key comes back with a live lease, and after its lease only on request',
    ],
    reason: wording,
  },
  {
    releases: ['0.2.0'],
    file: 'embedded/open-member.test.ts',
    hanging: ['says that it is not where the others call it'],
    reason: wording,
  },
  {
    releases: ['0.2.0'],
    file: 'commands/client-commands.test.ts',
    tests: ['each kind of failure has its exit code and prints one line'],
    reason:
      'The old result was wrong: the command refused a value of 3 MB that the cluster accepts. The limit is now that of the cluster.',
  },
  {
    releases: ['0.2.0', '0.3.0'],
    file: 'commands/cluster-version.test.ts',
    tests: ['a held cluster version is shown, and raised by the command'],
    reason: 'It expects the highest cluster version of its own release.',
  },
  {
    releases: ['0.3.0'],
    file: 'commands/undo.long.test.ts',
    tests: ['a deleted or overwritten key with a TTL comes back with a new one'],
    reason:
      'The old result was wrong: undo left such a key out and exited with 0. It now returns with its expiry, as in 0.2.0.',
  },
  {
    releases: ['0.3.0'],
    file: 'migrate/later-writes.test.ts',
    tests: ['the deletion of a key with a TTL does not pass as an expiry'],
    reason:
      'The old result was wrong: such a deletion is a write that the migration would lose, but it could only be warned of. ' +
      'It is now a failure, as in 0.2.0.',
  },
  {
    releases: ['0.3.0'],
    file: 'commands/first-day.long.test.ts',
    tests: ['commands take a lease id in both printed forms'],
    reason:
      'The old result was wrong: an export had the keys of granted leases, and an import made such locks permanent. ' +
      'They now need `--include-leased`.',
  },
  {
    releases: ['0.3.0'],
    file: 'commands/first-day.long.test.ts',
    tests: [
      'del of a range asks at a terminal, and not in a script',
      'import restores an export byte for byte, and writes nothing of a wrong file',
    ],
    reason:
      'The old result was wrong: the question stopped scripts that have a terminal, which for `del` had worked in 0.2.0. ' +
      'The commands now print how to undo their change.',
  },
  {
    releases: ['0.3.0'],
    file: 'commands/first-day.long.test.ts',
    hanging: ['watch never runs what is valid as a key or as the end of a range'],
    reason:
      'The old result was wrong: `watch /key -- /path/to/script` watched a range that ends at the script, and never ran it. ' +
      'A word that is no executable file still ends a range.',
  },
];
