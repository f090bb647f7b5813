import type { AcceptedDifference } from './difference.ts';
import {
  candidate,
  dataBelowLock,
  exportNote,
  highestClusterVersion,
  inBatches,
  includedNote,
  offeredCommand,
  outageMessage,
  rival,
  unixEndpoint,
  withProgress,
  withVersions,
  wording,
} from './recurring-differences.ts';

/** The changes of behaviour come first, then the wrong results, and then the details that are no promise. */
export const acceptedDifferences: readonly AcceptedDifference[] = [
  {
    releases: ['0.5.0'],
    file: 'command-line/unattended.long.test.ts',
    kind: 'changed-behaviour',
    reason:
      'A command whose pipe keeps its reader outlives SIGHUP and its parent, as in 0.4.0, because it may be under nohup. ' +
      'A program that sends SIGHUP and goes on reading must send SIGTERM instead.',
    tests: {
      'a lock whose output is piped ends at a hangup with its runner': [
        // The reader ends at the hangup, and the command reports through standard input, which now leads to the test.
        { replace: 'echo stopped;', with: 'echo stopped >&0;' },
        { replace: "['-c', `", with: "['-c', `exec 3>&1; " },
        { replace: '; true`', with: ' <&3 | cat; true`' },
      ],
    },
  },
  {
    releases: ['0.2.0', '0.3.0', '0.4.0'],
    file: 'transport/tls-connector.test.ts',
    kind: 'changed-behaviour',
    reason:
      'A server that ends every connection without a word, with TLS and without, is `unavailable` and no longer `tls-mismatch`. ' +
      'That is a proxy without a member, and the old code ended new watches. Real members and etcd still give `tls-mismatch`.',
    tests: {
      'the error says that only one side speaks TLS': [
        {
          replace: "secure.get('a'), { code: 'tls-mismatch' }",
          with: "secure.get('a'), { code: answer() === '' ? 'unavailable' : 'tls-mismatch' }",
        },
      ],
    },
  },
  {
    releases: ['0.4.0'],
    file: 'commands/export.test.ts',
    kind: 'changed-behaviour',
    reason:
      '`export` and `import` move the keys of granted leases without `--include-leased`, as in 0.3.0. ' +
      'A script that relied on their absence gets copies that expire with the rest of their lease. ' +
      'The change was made because an export from etcd or 0.3.0 lost every expiring key, and exited with 0.',
    tests: {
      'keys of granted leases travel only if both commands are asked, and then expire': [
        { replace: 'usual.stdout,', with: "usual.stdout.replace(/^.*a.lock.*\\n/, '')," },
        { replace: '/^Left out: 1 key of granted leases.*--include-leased/', with: includedNote },
        { replace: 'created: 1', with: 'created: 2' },
        { replace: 'leased: 1', with: 'leased: 0' },
        { replace: '/^Left out: 1 key of granted leases/', with: '/^$/' },
        { replace: "equal(await client.get('a/lock')", with: "notEqual(await client.get('a/lock')" },
      ],
    },
  },
  {
    releases: ['0.3.0'],
    file: 'commands/first-day.long.test.ts',
    kind: 'changed-behaviour',
    reason:
      '`del FROM TO` no longer asks at a terminal: it deletes, and prints how to undo that. ' +
      'A person or a program that would have answered no loses the keys. ' +
      'The change was made because the question stopped scripts that have a terminal, which had worked in 0.2.0.',
    tests: {
      'del of a range asks at a terminal, and not in a script': [
        { replace: '/are a range.* This deletes 3 keys/', with: '/are a range.*quorate undo /s' },
        {
          replace: '[1, 4]);',
          with: "[0, 1]); for (const key of ['d1', 'd2', 'd3']) await client.put(key, '');",
        },
      ],
    },
  },
  {
    releases: ['0.3.0'],
    file: 'commands/first-day.long.test.ts',
    kind: 'changed-behaviour',
    reason:
      '`import` no longer asks at a terminal before it overwrites keys: it writes, and prints how to undo that. ' +
      'A person or a program that would have answered no loses the newer values. ' +
      'The change was made because the question stopped scripts that have a terminal.',
    tests: {
      'import restores an export byte for byte, and writes nothing of a wrong file': [
        { replace: '/overwrites 1 key/', with: '/quorate undo /' },
        {
          replace: "assert.equal((await quorate('import e.jsonl')).stdout, '202 keys",
          with:
            "await client.deleteRange({ prefix: 'e/' }); await client.put('e/2', 'newer'); " +
            "assert.equal((await quorate('import e.jsonl')).stdout, '202 keys",
        },
      ],
    },
  },
  {
    releases: ['0.3.0'],
    file: 'commands/first-day.long.test.ts',
    kind: 'changed-behaviour',
    reason:
      '`watch KEY -- PATH` runs PATH if that is an executable file, where it used to watch the range from KEY to PATH. ' +
      'A script whose range ends at such a path now watches one key and runs that file. ' +
      'The change was made because `watch /key -- /path/to/script` silently watched a range, and never ran the script.',
    tests: {
      'watch never runs what is valid as a key or as the end of a range': [
        { replace: "'/a -- /bin/false'", with: "'/a -- /bin/no-such-file'" },
      ],
    },
  },
  {
    releases: ['0.3.0'],
    file: 'commands/undo.long.test.ts',
    kind: 'changed-behaviour',
    reason:
      '`undo` brings a key whose TTL has not run out back with its original expiry, even if it gets `--ttl`. ' +
      'A script that gave such keys a new TTL with that option no longer does. ' +
      'The change was made because `undo` without the option left these keys out and exited with 0, unlike in 0.2.0.',
    tests: {
      'a deleted or overwritten key with a TTL comes back with a new one': [
        {
          replace: '/nothing was brought back: add --ttl/',
          with: '/Restored with their original expiry: 1 key/',
        },
        {
          replace: '/Restored with a new TTL.*2 keys/',
          with: '/Restored with their original expiry: 1 key/',
        },
      ],
    },
  },
  {
    releases: ['0.2.0', '0.3.0', '0.4.0'],
    file: 'test-cluster/typed-values.test.ts',
    kind: 'wrong-result',
    reason:
      'A function that wrote its own key through the client was run until `attemptsMax`, and repeated that write each time.',
    tests: {
      'an update that cannot succeed ends, and the next one runs': [
        { replace: '?.version, 3)', with: '?.version, 2)' },
      ],
    },
  },
  {
    releases: ['0.4.0'],
    file: 'client/src/namespaces/namespace.test.ts',
    kind: 'wrong-result',
    reason: 'The refusal of `prefix` and `namespace` stopped programs of 0.3.0. They get a warning again.',
    tests: {
      'the constructor refuses a prefix, and names the method': [
        { replace: "'prefix', 'namespace', ", with: '' },
      ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/coordination/ownership.test.ts',
    kind: 'wrong-result',
    reason: dataBelowLock,
    tests: {
      'a wait ends at its time limit if no member answers': [rival],
      'observe continues after an outage': [
        candidate("client.put('job/1', 'first')", 'job', 1, 'first'),
        candidate("client.put('job/2', 'second')", 'job', 2, 'second'),
      ],
      'if the place in the queue is lost, the client takes a new one, unless the lease was given': [
        {
          replace: "'job/0', 'other');\n  const open",
          with: "'job/9', 'other', { lease: 9n });\n  const open",
        },
        rival,
        // The rival's lease is one more.
        { replace: 'cluster.api.leases, 3', with: 'cluster.api.leases, 4' },
      ],
      'a wait reads the queue again after a restore': [rival, { replace: "'job/0'", with: "'job/9'" }],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/keys/watch/watch.test.ts',
    kind: 'wrong-result',
    reason: dataBelowLock,
    tests: {
      'an observer reads the leader again after a restore': [
        candidate("client.put('boss/1', 'Ada')", 'boss', 1, 'Ada'),
        { replace: "'boss/1', 'Bob'", with: "'boss/1', 'Bob', { lease: 1n }" },
      ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'adapters/src/express-rate-limit.test.ts',
    kind: 'wrong-result',
    reason:
      'A store with `windowMs: 0` never counted: each request failed. Now `init` reports that mistake as well.',
    tests: {
      'a counter belongs to its window, expires, and never falls below zero': [
        {
          replace: 'store.init({ windowMs: 0 })',
          with: 'assert.throws(() => store.init({ windowMs: 0 }), /windowMs must be a positive number/)',
        },
      ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'commands/client-commands.test.ts',
    kind: 'wrong-result',
    reason:
      'The command refused a value of 3 MB that the cluster accepts. The limit is now that of the cluster.',
    tests: {
      'each kind of failure has its exit code and prints one line': [
        {
          replace: "assert.match((await failing('put', 'a', 'x'.repeat",
          with:
            "member.always = { kind: 'status', code: 3, details: 'etcdserver: request is too large', outcome: 'none' }; " +
            "assert.match((await failing('put', 'a', 'x'.repeat",
        },
      ],
    },
  },
  {
    releases: ['0.4.0'],
    file: 'migrate/later-writes.test.ts',
    kind: 'no-promise',
    reason: 'The test constructs an internal class, which has another name now.',
    tests: {
      'the deletion of a key with a TTL does not pass as an expiry': [
        { replace: 'new Side(', with: "new (await import('./cluster-reader.ts')).ClusterReader(" },
      ],
    },
  },
  {
    releases: ['0.3.0'],
    file: 'migrate/later-writes.test.ts',
    kind: 'wrong-result',
    reason:
      'The deletion of a key with a TTL is a write that the migration would lose, but it could only be warned of. ' +
      'It is now a failure, as in 0.2.0. The test also constructs an internal class, which has another name now.',
    tests: {
      'the deletion of a key with a TTL does not pass as an expiry': [
        { replace: "'warning'", with: "'failure'" },
        { replace: 'new Side(', with: "new (await import('./cluster-reader.ts')).ClusterReader(" },
      ],
    },
  },
  {
    releases: ['0.3.0'],
    file: 'client/src/calls/write-order.test.ts',
    kind: 'no-promise',
    reason: 'The test spies on the internal class `WriteTicket`, whose file has moved.',
    tests: {
      'many ranges are not all compared with each other, and keep their order': [
        { replace: 'WriteTicket.', with: "(await import('../sessions/write-ticket.ts')).WriteTicket." },
      ],
    },
  },
  {
    releases: ['0.4.0'],
    file: 'client/src/waiting/overload.test.ts',
    kind: 'no-promise',
    reason: wording,
    tests: {
      'at three times the capacity of a key whose writes each take a round trip, the rate stays and the rest fails early':
        [
          {
            replace: 'message.test(',
            with: '(load.call === kindsInTurn ? /earlier write to the same key/ : message).test(',
          },
        ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/keys/watch/watch.test.ts',
    kind: 'no-promise',
    reason:
      'The fake member reports progress that the watch did not ask for, and the test expects a batch for it. ' +
      'Such batches are promised only with the option `progress` or after `requestProgress`.',
    tests: {
      'events that a progress report has overtaken are delivered, as etcd 3.4 needs': [
        { replace: '{ startRevision: 2 }', with: '{ startRevision: 2, progress: true }' },
      ],
      'a batch has all events of a revision, even if the server sends them in fragments': [withProgress],
      'after a failure, the watch continues at another endpoint after the last event': [withProgress],
    },
  },
  {
    releases: ['0.2.0', '0.3.0'],
    file: 'client/src/batching/put-batcher.test.ts',
    kind: 'no-promise',
    reason: 'The test compares a whole decoded request, which has gained the optional field `predecessors`.',
    tests: {
      'the plain puts of a turn travel as one operation, also beside reads': [
        { replace: 'nonces }', with: 'nonces, predecessors: undefined }' },
      ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/batching/record-batch.test.ts',
    kind: 'no-promise',
    reason: 'The order of the two writes is promised, and kept. Which path the second one takes is not.',
    tests: { 'at a change of path, a write follows the one on its key that is under way': [] },
  },
  {
    releases: ['0.2.0'],
    file: 'client/src/calls/login.test.ts',
    kind: 'no-promise',
    reason: 'The call fails as before. The number of its logins differs if a proxy may be in between.',
    tests: { 'a call gives up if members refuse each new token': [] },
  },
  {
    releases: ['0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '1.0.0'],
    file: 'client/src/method-options.test.ts',
    kind: 'no-promise',
    reason: 'The test expects that the client has gained no method.',
    tests: {
      'every method refuses a function or a number in place of its options, and a callback behind them': [
        { replace: 'methodsOf(owner)', with: 'methodsOf(owner).filter((name) => name in methods)' },
      ],
    },
  },
  {
    releases: ['0.3.0'],
    file: 'client/src/calls/cluster-guard.test.ts',
    kind: 'no-promise',
    reason: 'The tests construct the internal class `ClusterGuard`.',
    tests: {
      'a client follows only the successor of its cluster, and warns of that': [],
      'of the first requests to one address, only those that one cluster answers count': [],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'adapters/src/unstorage.test.ts',
    kind: 'no-promise',
    reason:
      'The client also warns that it follows a restored cluster, and the test takes that for the next warning.',
    tests: {
      'goes on watching after a gap, and tells when it cannot': [
        {
          replace: "fourth.tell('b@6');",
          with: "const followed = nextWarning(); fourth.tell('b@6'); assert.match(await followed, /now uses cluster c2/);",
        },
      ],
    },
  },
  highestClusterVersion('0.2.0', 3, {
    replace: 'The way back is closed',
    with: 'You can no longer roll back',
  }),
  highestClusterVersion('0.3.0', 4),
  highestClusterVersion('0.4.0', 5),
  {
    releases: ['0.5.0', '0.6.0', '0.7.0', '0.8.0'],
    file: 'commands/cluster-version.test.ts',
    kind: 'wrong-result',
    reason: 'The command that `doctor` offered lacked the endpoint, so it could reach another store.',
    tests: { 'a held cluster version is shown, and raised by the command': [offeredCommand] },
  },
  exportNote('0.3.0', '/1 key with a lease will not expire/'),
  exportNote('0.4.0', '/Left out: 1 key of granted leases.*--include-leased/'),
  outageMessage('0.2.0', 'another client is the owner'),
  outageMessage('0.3.0', 'the name has another owner'),
  {
    releases: ['0.2.0', '0.3.0'],
    file: 'client/src/method-options.test.ts',
    kind: 'no-promise',
    reason: wording,
    tests: {
      'a range is refused if a part of it would be lost': [
        { replace: '/must be one of/]', with: '/more than one of these forms/]' },
        { replace: '/must be one of/)', with: '/takes .*, got a string/)' },
        inBatches,
      ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'bench/bench-options.test.ts',
    kind: 'no-promise',
    reason: wording,
    tests: {
      'options that contradict each other': [{ replace: 'exclude each other', with: 'cannot be combined' }],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'commands/certs.test.ts',
    kind: 'no-promise',
    reason: wording,
    tests: {
      'mistakes in "certs create" are reported in one line': [
        { replace: 'no certificate is asked for', with: 'no member or client given' },
      ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'commands/undo.long.test.ts',
    kind: 'no-promise',
    reason: wording,
    tests: {
      'changes nothing without consent, or with a mistake in the command': [
        { replace: 'no terminal', with: 'not a terminal' },
        { replace: 'Digits alone are a revision', with: 'A bare number is a revision' },
      ],
      'a key comes back with a live lease, and after its lease only on request': [
        { replace: 'Not brought back', with: 'Not restored' },
      ],
    },
  },
  {
    releases: ['0.2.0'],
    file: 'embedded/open-member.test.ts',
    kind: 'no-promise',
    reason: wording,
    tests: {
      'says that it is not where the others call it': [
        {
          replace: 'a change of members alone moves nobody',
          with: 'changing members does not update a stored address',
        },
      ],
    },
  },
  {
    releases: ['0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0'],
    file: 'commands/client-commands.test.ts',
    kind: 'no-promise',
    reason: unixEndpoint,
    tests: {
      'a mistake on the command line exits with 2 and prints one line': [
        { replace: 'unix://', with: 'ftp://' },
      ],
    },
  },
  {
    releases: ['0.6.0'],
    file: 'test-cluster/held.test.ts',
    kind: 'no-promise',
    reason:
      'The test lists all methods. A typed view has gained `ttl`, `expire` and `count`, and the client `versions`.',
    tests: {
      'every method that writes keys is the same with `held` while that lasts, and is refused afterwards': [
        {
          replace: 'viewWrites, otherViewMethods]',
          with: "viewWrites, otherViewMethods + ' ttl expire count']",
        },
        withVersions,
      ],
    },
  },
  {
    releases: ['0.7.0'],
    file: 'test-cluster/held.test.ts',
    kind: 'no-promise',
    reason: 'The test lists all methods. A typed view has gained `count`, and the client `versions`.',
    tests: {
      'every method that writes keys is the same with `held` while that lasts, and is refused afterwards': [
        { replace: 'viewWrites, otherViewMethods]', with: "viewWrites, otherViewMethods + ' count']" },
        withVersions,
      ],
    },
  },
  {
    releases: ['0.8.0', '0.9.0', '1.0.0'],
    file: 'test-cluster/held.test.ts',
    kind: 'no-promise',
    reason: 'The test lists all methods of the client, which has gained `versions`.',
    tests: {
      'every method that writes keys is the same with `held` while that lasts, and is refused afterwards': [
        withVersions,
      ],
    },
  },
  {
    releases: ['0.9.0'],
    file: 'bullmq-faults.long.test.ts',
    kind: 'no-promise',
    reason:
      "The test counts the backend's calls of `transact`. Renewals of claims use other methods of the client.",
    tests: {
      'lets the jobs stall that the program has fetched and abandoned': [
        { replace: "4, 'one claim and three renewals'", with: "1, 'one claim'" },
      ],
    },
  },
  {
    releases: ['1.0.0'],
    file: 'bullmq-busy-workers.long.test.ts',
    kind: 'no-promise',
    reason: 'The test counts the calls of the internal class `Breathers`, which is now `FetchPause`.',
    tests: {
      'asks for no pause because of the late ends of its own worker': [
        {
          replace: "Breathers.prototype, 'take'",
          with: "(await import('./bullmq/locks/fetch-pause.ts')).FetchPause.prototype, 'wait'",
        },
      ],
    },
  },
  {
    releases: ['0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '1.0.0'],
    file: 'method-options.test.ts',
    kind: 'no-promise',
    reason: 'A deletion with a `limit` in its range is still refused, but the message gives other advice.',
    tests: {
      'a range is refused if a part of it would be lost': [inBatches],
    },
  },
  {
    releases: ['0.6.0', '0.7.0', '0.8.0', '0.9.0', '1.0.0'],
    file: 'embedded/local-client.test.ts',
    kind: 'no-promise',
    reason:
      'The test fails if its process stalls during a timeout of 5 ms, also on its own release. ' +
      "The amendment stops the client's clock, as today's test does.",
    tests: {
      "without a majority, closing a candidacy ends the gets of the leader's function and no others": [
        {
          replace: "assert.equal((await commonFailure(a.client, hasty)).code, 'no-leader');",
          with: `const { systemClock } = await import('@quorate/client/internal');
            let stopMs = systemClock.nowMs();
            const clock = context.mock.method(systemClock, 'nowMs', () => Math.min(performance.now(), stopMs));
            const failure = commonFailure(a.client, hasty);
            await Promise.resolve();
            stopMs += 50;
            assert.equal((await failure).code, 'no-leader');
            clock.mock.restore();`,
        },
      ],
    },
  },
];
