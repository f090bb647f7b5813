import assert from 'node:assert/strict';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { MemberProcess } from './harness/member-process.ts';
import { TestCluster } from './harness/test-cluster.ts';

test('members with different secrets say so, and bootstrap their cluster when that is corrected', async () => {
  await using cluster = await TestCluster.prepare({ members: 2, secure: false });
  const secretOf = (name: string): string => join(cluster.directory, `${name}.secret`);
  for (const { name, plan } of cluster.members) {
    assert.equal((await quorate(['secret', 'create', secretOf(name)])).code, 0);
    const args = plan.args.map((flag) => flag.replaceAll('http://', 'https://'));
    const member = new MemberProcess({ ...plan, args: [...args, `--cluster-secret-file=${secretOf(name)}`] });
    cluster.own(member);
    member.start();
  }
  const [first, second] = cluster.endpoints;
  const run = (endpoint: string, ...args: string[]) =>
    quorate([...args, `--endpoints=${endpoint}`, `--cluster-secret-file=${secretOf('m1')}`, '--timeout=2m']);
  const reasons = [
    [
      'doctor',
      first,
      /has not joined its cluster yet: .* not signed with the cluster secret .* joins by itself/,
    ],
    ['status', second, /has another cluster secret than this command.* same cluster secret file/],
  ] as const;
  for (const [command, endpoint, reason] of reasons) {
    await eventually(`${command} has the reason`, async () => {
      const { code, stderr } = await run(endpoint, command);
      assert.match(stderr, reason);
      assert.equal(code, 4);
    });
  }
  await copyFile(secretOf('m1'), secretOf('m2'));
  await eventually('the cluster serves', async () =>
    assert.equal((await run(first, 'put', 'a', 'b')).code, 0),
  );
});
