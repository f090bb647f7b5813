import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Finding } from '@quorate/admin/findings';
import type { Alarm } from '@quorate/client';
import { diagnosisOf, down, examined, gib, statusOf, three } from '../testing/examined-members.ts';
import { checkCluster } from './cluster-checks.ts';
import type { ExaminedMember } from './examination.ts';
import { checkMember } from './member-checks.ts';

function wrong(findings: readonly Finding[]): string[] {
  return findings
    .filter(({ severity }) => severity !== 'ok')
    .map(({ check, severity }) => `${check} ${severity}`);
}

function nameOf(id: bigint): string {
  return `n${id}`;
}

test('a healthy cluster has no warnings and no failures', () => {
  assert.deepEqual(wrong(checkCluster(three)), []);
  assert.deepEqual(wrong(three.flatMap((member) => checkMember(member, nameOf))), []);
});

test('every warning and failure has advice, and no other finding has', () => {
  const sick = [examined(1, down), examined(2, { status: statusOf(2, { clusterId: 8n }) })];
  const findings = [
    ...checkCluster(sick, { alarms: null }),
    ...sick.flatMap((member) => checkMember(member, nameOf)),
  ];
  assert.ok(findings.length > 8);
  for (const { severity, advice } of findings) assert.equal(advice === null, severity === 'ok');
});

test('a disk without a size is not shown as full', () => {
  const diagnosis = diagnosisOf({ disk: { ...diagnosisOf().disk, freeBytes: 0, totalBytes: 0 } });
  const disk = checkMember(examined(1, { diagnosis }), nameOf).find(({ check }) => check === 'disk');
  assert.deepEqual([disk.severity, disk.text], ['ok', 'the file system reports no size']);
});

test('the quorum check counts the voters that answer', () => {
  const quorum = (...members: ExaminedMember[]): string[] =>
    wrong(checkCluster(members)).filter((each) => each.startsWith('quorum'));
  const learner = examined(4, { member: { ...examined(4).member, isLearner: true }, ...down });
  assert.deepEqual(quorum(...three, learner), []);
  assert.deepEqual(quorum(examined(1), examined(2), examined(3, down)), ['quorum warning']);
  assert.deepEqual(quorum(examined(1), examined(2, down), examined(3, down)), ['quorum failure']);
  const hung = examined(3, { status: statusOf(3, { errors: ['the disk hangs: for long'] }) });
  assert.deepEqual(quorum(examined(1), examined(2), hung), ['quorum warning']);
  assert.deepEqual(quorum(...three, examined(4)), ['quorum warning']);
  assert.deepEqual(quorum(examined(1)), ['quorum warning']);
  assert.deepEqual(quorum(...three, examined(4), examined(5)), []);
});

test('members that only this host cannot reach are not taken for a lost majority', () => {
  const seenBy = (leader: bigint) =>
    checkCluster([examined(1, down), examined(2, { status: statusOf(2, { leader }) }), examined(3, down)]);
  const [leader, quorum] = seenBy(1n);
  assert.deepEqual([leader.severity, leader.text], ['failure', 'the leader n1 does not answer']);
  for (const { advice } of [leader, quorum]) assert.match(advice, /a majority may be running/);
  const [none, lost] = seenBy(0n);
  assert.equal(none.text, 'no member leads');
  assert.match(none.advice, /quorate help recover/);
  assert.match(lost.advice, /refuses writes/);
  const hung = [2, 3].map((id) => examined(id, { status: statusOf(id, { errors: ['the disk hangs'] }) }));
  assert.match(checkCluster([examined(1), ...hung])[1].advice, /refuses writes/);
});

test('the cluster checks cover leaders, versions, cluster ids and alarms', () => {
  const leaderless = three.map((member, index) => ({
    ...member,
    status: statusOf(index + 1, { isLeader: false, leader: 0n }),
  }));
  assert.deepEqual(wrong(checkCluster(leaderless)), ['leader failure']);
  const two = [examined(1), examined(2, { status: statusOf(2, { isLeader: true }) }), examined(3)];
  assert.deepEqual(wrong(checkCluster(two)), ['leader warning']);
  const mixed = [...three.slice(0, 2), examined(3, { diagnosis: diagnosisOf({ version: '0.2.0' }) })];
  assert.deepEqual(wrong(checkCluster(mixed)), ['versions warning']);
  const [alarm] = checkCluster(three, { alarms: [{ memberId: 2n, type: 'NOSPACE' }] }).filter(
    ({ check }) => check === 'alarms',
  );
  assert.deepEqual([alarm?.member, alarm?.severity, alarm?.text], ['n2', 'failure', 'NOSPACE']);
});

test('the member checks cover space, disk, peers and clock', () => {
  const disk = diagnosisOf().disk;
  const [peer] = diagnosisOf().peers;
  assert.ok(peer !== undefined);
  const cases: [Partial<ExaminedMember>, string[]][] = [
    [down, ['reachable failure']],
    [{ diagnosis: diagnosisOf({ plaintextUrls: ['http://0.0.0.0:2379'] }) }, ['tls warning']],
    [{ diagnosis: null, problem: 'unimplemented' }, ['diagnosis warning']],
    [{ status: statusOf(1, { databaseInUseBytes: 1.7 * gib }) }, ['quota warning']],
    [{ status: statusOf(1, { databaseInUseBytes: 2 * gib }) }, ['quota failure']],
    [{ status: statusOf(1, { quotaBytes: 0 }) }, []],
    [{ status: statusOf(1, { commitIndex: 10_000 }) }, ['progress failure']],
    [{ diagnosis: diagnosisOf({ disk: { ...disk, flushMs: [1, 20, 30] } }) }, ['flush warning']],
    [{ diagnosis: diagnosisOf({ disk: { ...disk, flushMs: [1, 1, 900] } }) }, []],
    [{ diagnosis: diagnosisOf({ disk: { ...disk, flushMs: [200, 200, 200] } }) }, ['flush failure']],
    [{ diagnosis: diagnosisOf({ disk: { ...disk, freeBytes: 10 * gib } }) }, ['disk warning']],
    [{ diagnosis: diagnosisOf({ disk: { ...disk, freeBytes: gib } }) }, ['disk failure']],
    [{ diagnosis: diagnosisOf({ disk: { ...disk, problem: 'no permission' } }) }, ['disk failure']],
    [{ diagnosis: diagnosisOf({ peers: [{ ...peer, problem: 'timed out' }] }) }, ['peers failure']],
    [{ diagnosis: diagnosisOf({ peers: [{ ...peer, clockOffsetMs: -900 }] }) }, ['clock warning']],
    [{ diagnosis: diagnosisOf({ peers: [{ ...peer, clockOffsetMs: 900, roundTripMs: 1000 }] }) }, []],
    [{ diagnosis: diagnosisOf({ peers: [] }) }, []],
  ];
  for (const [changes, expected] of cases) {
    assert.deepEqual(wrong(checkMember(examined(1, changes), nameOf)), expected, JSON.stringify(expected));
  }
});

test('a leader priority is shown if one is set', () => {
  const shown = (leaderPriority: number): string[] =>
    checkMember(examined(1, { diagnosis: diagnosisOf({ leaderPriority }) }), nameOf)
      .filter(({ check }) => check === 'priority')
      .map(({ text }) => text);
  assert.deepEqual([2, 0, -1].map(shown), [['2: preferred as the leader'], [], ['-1: avoids leading']]);
});

test('a store without a retention learns what its history costs, and how to choose', () => {
  const found = (changes: number, ...rules: string[]) => {
    const members = rules.map((rule, at) => {
      const history = { rule, changes, retentionMs: 86_400_000, count: 250_000 };
      return examined(at + 1, { diagnosis: diagnosisOf({ history }) });
    });
    return JSON.stringify(checkCluster(members).filter(({ check }) => check === 'history'));
  };
  assert.match(
    found(9, 'default'),
    /"ok".*keeps the last .*, and at least 250,?000 replaced versions; has 9 changes/,
  );
  assert.match(found(9, 'unset'), /"ok".*grow with every write, unless you set --auto-compaction-retention/);
  assert.match(found(2 ** 20, 'unset'), /"warning".*64(\.0)? MiB of memory.*--auto-compaction-retention/);
  assert.match(found(2 ** 20, 'all'), /"ok".*keeps all that the quota allows/);
  assert.match(found(9, 'default', 'all'), /"warning".*n1 keeps the last .*n2 keeps all/);
});

test('the history says how far back it reaches, which may be less than its rule', () => {
  const found = (reachMs: number): string => {
    const history = { rule: 'default', changes: 9, retentionMs: 86_400_000, count: 250_000, reachMs };
    const findings = checkCluster([examined(1, { diagnosis: diagnosisOf({ history }) })]);
    return findings.find(({ check }) => check === 'history').text;
  };
  assert.match(found(754_321), /^keeps the last 24 hours, .*, and now reaches back about 12 minutes$/);
  assert.match(found(90_500), /about 90 seconds$/);
  assert.match(found(100_000_000), /about 27 hours$/);
  assert.match(found(0), /less than a second$/);
});

test('a backup that has stopped is a failure', () => {
  const backup = {
    url: 'file:///b',
    isWriter: true,
    ageMs: 600_000,
    oldest: null,
    newest: null,
    problem: null,
  };
  const members = three.map((member) => ({ ...member, diagnosis: diagnosisOf({ backup }) }));
  assert.deepEqual(wrong(checkCluster(members)), ['backup failure']);
});

test('an endpoint of another cluster is a failure, even with the same cluster id', () => {
  const members = three.map((member) => ({ ...member, memberIds: [1n, 2n, 3n] }));
  const found = (other: Partial<ExaminedMember>) => wrong(checkCluster(members, {}, [examined(3, other)]));
  assert.deepEqual(found({ memberIds: [3n, 2n, 1n] }), []);
  assert.deepEqual(found({ status: statusOf(3, { clusterId: 8n }) }), ['identity failure']);
  assert.deepEqual(found({ status: statusOf(3, { leader: 3n }), memberIds: [3n] }), ['identity failure']);
  assert.deepEqual(found({ memberIds: [1n, 2n, 3n, 4n] }), ['identity warning']);
  assert.deepEqual(found(down), ['endpoints warning']);
  assert.deepEqual(wrong(checkCluster(three.with(2, examined(3, { status: statusOf(2) })))), [
    'identity warning',
  ]);
});

test('the alarm NOSPACE of a dead member is said to block all writes', () => {
  const findings = checkCluster(three.with(2, examined(3, down)), {
    alarms: [{ memberId: 3n, type: 'NOSPACE' }],
  });
  assert.match(
    findings.find(({ check }) => check === 'alarms')?.advice ?? '',
    /blocks writes.*member remove n3/,
  );
});

test('a member that does not see the chain of the leader does not share its backup', () => {
  const moment = { revision: 1, timeMs: 0 };
  const backup = {
    url: 'file:///b',
    keyId: null,
    retentionMs: 1,
    isWriter: true,
    ageMs: 0,
    oldest: moment,
    newest: moment,
    problem: null,
  };
  const found = (...chains: (string | undefined)[]) =>
    wrong(
      checkCluster(
        chains.map((backupChain, at) =>
          examined(at + 1, {
            diagnosis: diagnosisOf({ backup, ...(backupChain !== undefined && { backupChain }) }),
          }),
        ),
      ),
    );
  assert.deepEqual(found('b', 'b', undefined), []);
  assert.deepEqual(found('b', 'a', ''), ['backup failure', 'backup failure']);
});

/** What the command finds if it can ask only n2, because no member has a client URL. n1 leads. */
function findWithoutUrls(
  third: Partial<ExaminedMember>,
  problem: string | null,
  alarms: Alarm[] = [],
  version = '0.1.0',
) {
  const peers = [1n, 3n].map((memberId) => ({
    ...diagnosisOf().peers[0],
    memberId,
    ...(memberId === 3n && { problem, version }),
  }));
  const unasked = { ...down, endpoint: null, service: { kind: 'serves' } } as const;
  const members = [
    examined(1, unasked),
    examined(2, { diagnosis: diagnosisOf({ peers }) }),
    examined(3, { ...unasked, ...third }),
  ].map((each) => ({ ...each, member: { ...each.member, clientUrls: [] } }));
  return [
    ...checkCluster(members, { alarms }),
    ...members.flatMap((member) => checkMember(member, nameOf, 0, { members, hasSecret: false })),
  ];
}

test('members without client URLs are judged by what the other members say', () => {
  assert.deepEqual(wrong(findWithoutUrls({}, null)), []);
  const learner = { member: { ...examined(3).member, isLearner: true }, service: undefined };
  assert.deepEqual(wrong(findWithoutUrls(learner, null)), ['quorum warning']);
  assert.deepEqual(wrong(findWithoutUrls({}, null, [], '0.2.0')), ['versions warning']);
  const out = { service: { kind: 'out', reason: 'knows no leader' } } as const;
  assert.deepEqual(wrong(findWithoutUrls(out, 'refused')), [
    'quorum warning',
    'peers failure',
    'reachable failure',
  ]);
  const running = findWithoutUrls(out, null, [{ memberId: 3n, type: 'NOSPACE' }]);
  assert.deepEqual(wrong(running), ['quorum warning', 'alarms failure', 'service failure']);
  assert.doesNotMatch(JSON.stringify(running), /member remove/);
});
