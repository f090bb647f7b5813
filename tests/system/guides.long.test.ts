/** Follows the guides for new users, and expects what they promise. */
import assert from 'node:assert/strict';
import { cp, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import { missingCommand } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange, freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const root = join(import.meta.dirname, '../..');

const missingForEtcd = missingCommand('etcd', 'etcd-server') || missingCommand('etcdctl', 'etcd-client');

test('from etcd to Quorate', { skip: missingForEtcd }, async () => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(4);
  await using etcd = await EtcdProcess.start({ endpoint: `127.0.0.1:${base}`, peerPort: base + 1 });
  const guide = new Guide('docs/getting-started/from-etcd.md', directory.path, {
    2379: base,
    10000: 2,
    12379: base + 2,
  });
  const [dryRun, move, compare, goBack] = guide.blocks(
    '--dry-run',
    '--port-offset',
    '--compare',
    'back.snapshot',
  );
  await guide.succeeds(
    `for color in red blue; do etcdctl --endpoints=${etcd.endpoint} put color $color; done`,
  );

  assert.match(await guide.succeeds(dryRun), /Nothing was created[^]*Stop etcd/);
  const [serve = '', printedCompare = ''] =
    (await guide.succeeds(move)).match(/(?<=^ {2}npx )quorate .*/gm) ?? [];
  await using member = guide.start(serve);
  await member.prints(/ready to serve client requests/);
  assert.match(await guide.succeeds(compare), /equal: 1 key at revision 3\n.*equal: 2 changes/);
  await guide.succeeds(printedCompare);
  await guide.succeeds(goBack);
  await guide.succeeds('etcdctl snapshot restore back.snapshot');
});

test('ten minutes with Quorate', async () => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(6);
  const guide = new Guide('docs/getting-started/tour.md', directory.path, { 2379: base });
  await using cluster = guide.start(`quorate up --base-port ${base}`);
  await cluster.prints(/Ready: /);
  const [keys, watch, together, care, curl] = guide.blocks(
    '--ttl 60',
    'watch --all',
    'lock nightly',
    'doctor',
    'curl',
  );
  await guide.succeeds('quorate put greeting hello'); // The README leaves keys in the cluster.
  assert.match(await guide.succeeds(keys), /greenblue/);
  await using changes = guide.start(watch);
  await changes.prints(/blue[^]*green/);
  assert.match(await guide.succeeds(together), /only one of these runs/);
  assert.equal(await guide.succeeds('quorate get color'), 'red');
  assert.match(await guide.succeeds(care), /backup\.snapshot/);
  assert.equal(await guide.succeeds(curl), 'red');
});

test('ten minutes with Quorate: keep others out', async () => {
  await using directory = await TemporaryDirectory.create();
  const guide = new Guide('docs/getting-started/tour.md', directory.path);
  const [up, rules] = guide.blocks('up --tls', 'auth enable');
  await using cluster = guide.start(`${up.trim()} --members 1 --base-port ${await freePortRange(2)}`);
  await cluster.prints(/Ready: /);
  await cluster.prints(/export QUORATE_CACERT=.*\n/);
  // Without a terminal, the password comes from standard input and from a variable.
  const exports = `${cluster.output.match(/export QUORATE_.*\n/g)?.join('')}export QUORATE_PASSWORD=secret\n`;
  await guide.succeeds(`${exports}{\n${rules}} <<< secret`);
  assert.equal(await guide.succeeds(`${exports}quorate get app/color`), 'blue');
  assert.match((await guide.run(`${exports}quorate put color red --user ada`)).stderr, /permission/);
});

test('rehearse the worst hour', async () => {
  await using directory = await TemporaryDirectory.create();
  const [base, [client = 0, peer = 0]] = [await freePortRange(6), await freePorts(2)];
  const guide = new Guide('docs/operating/practice.md', directory.path, { 12379: client, 12380: peer });
  const [up, mistake, restore, serve, get] = guide.blocks(
    'quorate up',
    'del color',
    'snapshot restore',
    'quorate serve',
    'get color',
  );
  await using cluster = guide.start(`${up.trim()} --base-port ${base}`);
  await cluster.prints(/Ready: /);
  guide.useEndpoint(`127.0.0.1:${base}`);
  await guide.succeeds(mistake);
  assert.equal((await guide.run('quorate get color')).code, 3);

  await guide.succeeds(restore);
  await using _restored = guide.start(serve);
  await eventually('the restored member has the key', async () => {
    assert.equal(await guide.succeeds(get), 'blue');
  });
});

test('learn Raft', async () => {
  await using directory = await TemporaryDirectory.create();
  await cp(join(root, 'packages/raft'), join(directory.path, 'packages/raft'), { recursive: true });
  await symlink(join(root, 'node_modules'), join(directory.path, 'node_modules'));
  const copy = new Guide('docs/internals/learn-raft.md', directory.path);
  const [takeRuleAway, putBack, simulate, modelCheck] = copy.blocks(
    'sed -i',
    'mv packages',
    'run simulate',
    'run model-check',
  );
  const { code, stdout } = await copy.run(takeRuleAway);
  assert.equal(code, 1);
  assert.match(stdout, /n5 leads term 5 without the committed entry 2/);
  await copy.succeeds(putBack);
  await copy.succeeds(takeRuleAway.replace(/^sed .*/, ''));

  const checkout = new Guide('docs/internals/learn-raft.md', root);
  assert.match(await checkout.succeeds(simulate), /^seed 7: /m);
  assert.match(await checkout.succeeds(modelCheck), /no violation/);
});

test('the commands of the simulator, with one seed each', async () => {
  const guide = new Guide('packages/simulator/README.md');
  await guide.succeeds(guide.block('run simulate').replaceAll(/^(npm [^#\n]*).*$/gm, '$1 --seeds 1'));
});

test('two sites and a tie-breaker', async () => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(6);
  const written = [12379, 12380, 22379, 22380, 32379, 32380];
  const ports = Object.fromEntries(written.map((port, position) => [port, base + position]));
  const guide = new Guide('docs/operating/two-sites.md', directory.path, ports);
  const [shared, main, standby, tieBreaker, look] = guide.blocks(
    'sites.yaml <<',
    '--name main',
    '--name standby',
    '--name tie-breaker',
    'quorate status',
  );
  await guide.succeeds(shared);
  const leads = (port: number): Promise<void> =>
    eventually(`the member at ${port} leads`, async () => {
      const response = await fetch(`http://127.0.0.1:${ports[port]}/metrics`);
      assert.match(await response.text(), /^etcd_server_is_leader 1$/m);
    });
  await using _tieBreaker = guide.start(tieBreaker);
  await using _standby = guide.start(standby);
  {
    await using _main = guide.start(main);
    await leads(12379);
    await eventually('status and doctor show the leader and the priorities', async () => {
      const { stdout } = await guide.run(look);
      assert.match(stdout, /^main .* leader /m);
      assert.match(stdout, /^priority +tie-breaker +ok +-1: avoids leading$/m);
    });
  }
  await leads(22379);
  await using _mainAgain = guide.start(main);
  await leads(12379);
});
