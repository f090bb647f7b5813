/** A cluster with a secret and a continuous backup loses all of its disks, and comes back from a restore on one host. */
import assert from 'node:assert/strict';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { QuorateClient } from '@quorate/client';
import { eventually } from './harness/eventually.ts';
import { freePortRange } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { backedUp } from './harness/small-backup.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { patientElectionTimeoutMs, requestTimeoutMs as timeoutMs } from './harness/test-cluster.ts';

type Listing = {
  chains: { clusterId: string; historyId: string | null; spans: { to: { revision: number } }[] }[];
  restores: { clusterId: string; source: { clusterId: string } }[];
};

test('the empty members wait for the one that is restored, and the backup goes on', async () => {
  await using directory = await TemporaryDirectory.create();
  await using parts = new AsyncDisposableStack();
  const at = (name: string): string => join(directory.path, name);
  const [base, url, all] = [await freePortRange(6), pathToFileURL(at('bucket')).href, [0, 1, 2]];
  const guide = new Guide('docs/operating/restore.md', directory.path);
  const secret = '--cluster-secret-file secret';
  await guide.succeeds(`quorate secret create secret && quorate certs create --client app ${secret}`);
  const list = all.map((n) => `n${n}=https://127.0.0.1:${base + 2 * n + 1}`).join();
  const flags = `${secret} --initial-cluster ${list} --backup-url ${url} --backup-upload-interval 1s --election-timeout ${patientElectionTimeoutMs}`;
  const serve = (n: number) => parts.use(guide.start(`quorate serve --name n${n} ${flags}`));
  const tls = { ca: at('certs/ca.crt'), cert: at('certs/app.crt'), key: at('certs/app.key') };
  const connect = (n: number) =>
    new QuorateClient({ endpoints: `127.0.0.1:${base + 2 * n}`, tls, timeoutMs });
  {
    const members = all.map(serve);
    await using client = connect(0);
    await backedUp(url, (await client.put('color', 'blue')).revision);
    for (const member of members) await member[Symbol.asyncDispose]();
    for (const n of all) await rm(at(`n${n}.quorate`), { recursive: true });
  }

  const refused = all.map(serve);
  await refused[0].prints(/--start-empty/);
  for (const member of refused) await member[Symbol.asyncDispose]();
  const [command] = /quorate backup restore .*?(?=\\?")/.exec(refused[0].output) ?? assert.fail();
  await guide.succeeds(command);
  for (const member of [serve(1), serve(2)]) await member.prints(/waiting/);
  serve(0);
  for (const n of all) {
    await using client = connect(n);
    assert.equal((await client.get('color'))?.text(), 'blue');
  }

  await using client = connect(1);
  const { revision } = await client.put('color', 'red');
  assert(revision > 1_000_000);
  const { chains, restores } = await eventually('the backup has the write', async () => {
    const listing: Listing = JSON.parse(await guide.succeeds(`quorate backup list ${url} --json`));
    assert.equal(listing.chains[1]?.spans.at(-1)?.to.revision, revision);
    return listing;
  });
  const [lost, restored] = chains;
  assert.deepEqual(
    restores.map(({ clusterId, source }) => [source.clusterId, clusterId]),
    [[lost.clusterId, restored.clusterId]],
  );
  assert.equal(new Set([null, lost.historyId, restored.historyId]).size, 3);
  assert.match(
    await guide.succeeds(`quorate backup list ${url}`),
    new RegExp(`HISTORY[^]*${restored.historyId}`),
  );
  assert.equal(JSON.parse(await guide.succeeds(`quorate snapshot status ${url} --json`)).revision, revision);
});

test('a backup that was not mounted at the first start stops the service, until the empty start is accepted', async () => {
  await using directory = await TemporaryDirectory.create();
  const [base, bucket] = [await freePortRange(2), join(directory.path, 'bucket')];
  const guide = new Guide('docs/operating/restore.md', directory.path);
  guide.useEndpoint(`127.0.0.1:${base}`);
  const urls = `--listen-client-urls http://127.0.0.1:${base} --listen-peer-urls http://127.0.0.1:${base + 1}`;
  const serve = (flags: string) =>
    guide.start(`quorate serve ${urls} --backup-url ${pathToFileURL(bucket).href} ${flags}`);
  {
    await using lost = serve('--data-dir lost');
    await lost.prints(/ready to serve/);
    await guide.succeeds('quorate put color blue');
    await backedUp(pathToFileURL(bucket).href, 2);
  }
  await rename(bucket, `${bucket}.unmounted`);
  {
    await using member = serve('');
    await member.prints(/ready to serve/);
    await guide.succeeds(`mkdir -p ${bucket} && cp -r ${bucket}.unmounted/* ${bucket}`);
    await member.prints(/alarm STALE: .* began empty/);
    const { code, stdout } = await guide.run('quorate doctor');
    assert.match(stdout, /^alarms +FAILED +alarm STALE: .*began empty/m);
    assert.equal(code, 1);
    assert.notEqual((await guide.run('quorate put color red')).code, 0);
    await guide.succeeds('quorate alarm disarm');
    await guide.succeeds('quorate put color red');
    assert.doesNotMatch((await guide.run('quorate doctor')).stdout, /began empty/);
  }
  await using member = serve('--start-empty');
  await member.prints(/ready to serve/);
  const { stdout } = await guide.run('quorate doctor');
  assert.match(stdout, /has the option start-empty/);
  assert.doesNotMatch(stdout, /began empty/);
});
