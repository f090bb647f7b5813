import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { buildDashboard } from '../../deploy/monitoring/dashboard.ts';
import { generatedFiles } from '../../deploy/monitoring/write-files.ts';
import { missingCommand, quorate, runCommand } from '../system/harness/command.ts';
import { eventually } from '../system/harness/eventually.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { Prometheus } from './harness/prometheus.ts';

const directory = join(import.meta.dirname, '../../deploy/monitoring');
const rulesFile = join(directory, 'rules.yaml');

/** The queries of the dashboard, as Grafana sends them. */
function dashboardQueries(): readonly string[] {
  const panels = buildDashboard().panels ?? [];
  const targets = panels.flatMap((panel) => ('targets' in panel ? (panel.targets ?? []) : []));
  return targets.map(({ expr }) =>
    String(expr)
      .replaceAll('$job', 'quorate')
      .replaceAll('$instance', '.*')
      .replaceAll('$__rate_interval', '1m'),
  );
}

test('the generated files are up to date: npm run generate', () => {
  for (const [path, content] of generatedFiles()) assert(readFileSync(path, 'utf8') === content, path);
});

describe('Prometheus', { skip: missingCommand('promtool', 'prometheus') }, () => {
  test('accepts the example and the rules, and the alerts do what their tests say', async () => {
    for (const args of [
      ['check', 'config', 'prometheus.yaml'],
      ['test', 'rules', 'rules.test.yaml'],
    ]) {
      const { code, stdout, stderr } = await runCommand('promtool', args, { directory });
      assert.equal(code, 0, `${stdout}${stderr}`);
    }
  });

  test('finds every metric of the rules and the dashboard on a real cluster', async () => {
    await using backup = await TemporaryDirectory.create();
    const flags = [`--backup-url=${pathToFileURL(backup.path).href}`];
    await using cluster = await TestCluster.start({ secure: true, flags });
    await using prometheus = await Prometheus.start(cluster, rulesFile);
    await cluster.client.put('a', 'b');
    await cluster.client.quotas.set('a', { maxKeys: 10 });
    const lease = await quorate(['lease', 'grant', '600'], { environment: cluster.environment() });
    assert.equal(lease.code, 0, lease.stderr);
    // An error, for the panel that shows errors.
    assert.equal((await quorate(['lease', 'revoke', '1'], { environment: cluster.environment() })).code, 1);
    const queries = dashboardQueries();
    assert(queries.length > 30);
    await eventually('every query of the dashboard has a result', async () => {
      for (const query of queries) assert.notDeepEqual(await prometheus.query(query), [], query);
    });
    const rules = await prometheus.rules();
    assert(rules.length > 15);
    for (const { name, type, query, annotations = {} } of rules) {
      const parts = type === 'alerting' ? ['action', 'description', 'summary'] : [];
      assert.deepEqual(Object.keys(annotations).sort(), parts, name);
      for (const [metric] of query.matchAll(/\b(etcd|grpc|quorate|up)[\w:]*(?=\{)/g)) {
        if (metric === 'quorate_alarms') continue; // It has a value only while there is an alarm.
        assert.notDeepEqual(await prometheus.query(metric), [], `${metric} in ${query}`);
      }
    }
    const [stopped] = await cluster.followers();
    assert(stopped !== undefined);
    await eventually('no member is missed', async () => {
      assert(!(await prometheus.alerts()).includes('QuorateMemberDown'));
    });
    await stopped.stop();
    await eventually('a missing member is noticed', async () => {
      assert((await prometheus.alerts()).includes('QuorateMemberDown'));
    });
  });

  test('fires its alerts for slow and for failing calls on the writes of our client', async () => {
    await using cluster = await TestCluster.start({ secure: true });
    const impatient = join(cluster.directory, 'impatient.yaml');
    writeFileSync(impatient, readFileSync(rulesFile, 'utf8').replaceAll(/^( +for:) .*/gm, '$1 1s'));
    await using prometheus = await Prometheus.start(cluster, impatient);
    await cluster.client.put('a', 'b');
    for (const follower of await cluster.followers()) await follower.kill();
    await eventually('both alerts fire', async () => {
      const puts = ['a', 'b', 'c', 'd'].map((key) => cluster.client.put(key, 'b', { timeoutMs: 1_500 }));
      await Promise.all(puts.map((put) => assert.rejects(put)));
      const names = 'QuorateCallsFail|QuorateSlowWrites';
      assert.equal((await prometheus.query(`ALERTS{alertstate="firing", alertname=~"${names}"}`)).length, 2);
      const failed = 'grpc_server_handled_total{grpc_method="Put", grpc_code="Unavailable"}';
      assert.notDeepEqual(await prometheus.query(`rate(${failed}[5m]) > 0`), []);
    });
  });
});
