import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { quorate } from './harness/command.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { TestCluster } from './harness/test-cluster.ts';

const quick = ['--keys=100', '--duration=300ms', '--warm-up=1ms', '--clients=4'];

describe('quorate bench', () => {
  test('measures a running cluster, and removes its keys', async () => {
    await using cluster = await TestCluster.start({ members: 1 });
    await cluster.client.put('mine', 'stays');
    const args = ['bench', '--endpoints', cluster.endpoints.join(','), ...quick];
    const { code, stdout, stderr } = await quorate(args);
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^127\.0\.0\.1:\d+, 4 clients$/m);
    assert.match(stdout, /^OPS\/S .*FSYNCS\/OP +MIB\n *\d+ /m);
    const { items } = await cluster.client.rangePage({ prefix: '' });
    assert.deepEqual(
      items.map((item) => item.keyText()),
      ['mine'],
    );
  });

  test('no request is faster than the round trip', async () => {
    const delayed = ['--round-trip=50ms', '--replication=nilext', '--json'];
    const { code, stdout, stderr } = await quorate(['bench', ...quick, ...delayed]);
    assert.equal(code, 0, stderr);
    const [{ distribution }] = JSON.parse(stdout).speeds;
    for (const [percentile, latencyUs] of distribution) assert(latencyUs >= 49_900, `${percentile} %`);
  });

  test('delays the flushes of a member, which has no switch for that', async () => {
    const faults = ['--fault=hung-disk,slow-disk,stutter', '--members=1', '--repeat=1', '--json'];
    const { code, stdout, stderr } = await quorate(['bench', ...quick, ...faults]);
    assert.equal(code, 0, stderr);
    const [hung] = JSON.parse(stdout).outages[0].outages;
    const answers = hung.timeline.slice(100, -1).reduce((sum: number, count: number) => sum + count, 0);
    assert(answers <= 4, `${answers} answers: only the puts that were flushed before the fault may get one`);
  });

  test('starts a cluster with delays, kills its leader, and reports the outage', async () => {
    await using directory = await TemporaryDirectory.create();
    const html = join(directory.path, 'report.html');
    const faults = ['--fault=kill,partition', '--repeat=1', '--round-trip=1ms', '--json', `--html=${html}`];
    const { code, stdout, stderr } = await quorate(['bench', ...quick, ...faults]);
    assert.equal(code, 0, stderr);
    const { outages } = JSON.parse(stdout);
    assert.deepEqual(
      outages.map(({ fault }: { readonly fault: string }) => fault),
      ['kill', 'partition'],
    );
    for (const { scenario, outages: each } of outages) {
      assert.equal(scenario.members, 3);
      assert.equal(each.length, 1);
      assert.equal(each[0].timeline.length, 130, 'a second before the fault and 300 ms after it');
    }
    assert.match(await readFile(html, 'utf8'), /<h1>Quorate benchmark<\/h1>[^]*kill leader[^]*uPlot/);
  });
});
