import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { ControlPlane, missingKubernetes } from '../deploy/harness/control-plane.ts';
import { eventually } from '../system/harness/eventually.ts';
import { buildEtcd, missingBuiltEtcd } from '../compatibility/harness/etcd-release.ts';
import { allKeys, base64, Gateway } from './moves/gateway.ts';
import { MovingStore } from './moves/moving-store.ts';

type Resource = { readonly metadata: { readonly name: string; readonly resourceVersion: string } };
type List = Resource & { readonly items: readonly Resource[] };
type Change = { readonly type: string; readonly object: Resource };

const namespace = '/api/v1/namespaces/default';
/** Without a cache, the store itself answers each list and watch of these. */
const configMaps = `${namespace}/configmaps`;
/** The cache of these must resume its own watch. If it had to list anew, it would forget the old versions. */
const secrets = `${namespace}/secrets`;
/** These have a lease. */
const events = `${namespace}/events`;

const flags = [
  '--watch-cache-sizes=configmaps#0',
  '--etcd-compaction-interval=0',
  // The reconciler refuses a loopback address.
  '--endpoint-reconciler-type=none',
];

test('Kubernetes keeps its objects and watches while its store moves from etcd and back', {
  skip: missingKubernetes || missingBuiltEtcd,
}, async () => {
  await using store = await MovingStore.start(await buildEtcd());
  const storeUrls = [`http://${store.endpoint}`];
  await using plane = await ControlPlane.start({
    host: '127.0.0.1',
    storeUrls,
    directory: store.directory,
    flags,
  });
  await createObjects(plane);
  const watched = await Promise.all(
    [configMaps, secrets].map(async (path) => ({
      path,
      old: await list(plane, path),
      changes: [] as string[],
    })),
  );
  const changeObjects = async (round: number): Promise<void> => {
    for (const { path, changes } of watched) changes.push(...(await change(plane, path, round)));
  };
  await changeObjects(0);

  const gateway = new Gateway(store.endpoint);
  for (const [index, move] of [() => store.moveToQuorate(), () => store.moveToEtcd()].entries()) {
    const objects = await Promise.all([configMaps, secrets, events].map((path) => list(plane, path)));
    const { kvs, revision } = await gateway.succeed('kv/range', allKeys);
    await move();
    assert.deepEqual((await gateway.succeed('kv/range', { ...allKeys, revision }))['kvs'], kvs);
    await eventually('the API server has reconnected', async () => {
      await plane.kubectl('get', '--raw=/readyz');
      for (const path of [configMaps, secrets, events]) await list(plane, `${path}?limit=1`);
    });
    for (const [at, path] of [configMaps, secrets, events].entries()) {
      assert.deepEqual((await list(plane, path)).items, objects[at]?.items);
    }
    const { lease } = await gateway.get('/registry/events/default/object-0');
    assert(Number((await gateway.succeed('lease/timetolive', { ID: lease }))['TTL']) > 0);

    await changeObjects(index + 1);
    for (const { path, old, changes } of watched) {
      const version = `resourceVersion=${old.metadata.resourceVersion}`;
      assert.deepEqual(await watch(plane, `${path}?watch=true&${version}`, changes.length), changes);
      assert.deepEqual((await list(plane, `${path}?resourceVersionMatch=Exact&${version}`)).items, old.items);
    }
  }
});

async function createObjects(plane: ControlPlane): Promise<void> {
  const kinds = [
    { path: configMaps, count: 2000, fields: { data: { text: 'some text\n'.repeat(50) } } },
    { path: secrets, count: 500, fields: { data: { key: base64(Uint8Array.of(0, 0xff)) } } },
    { path: events, count: 100, fields: { involvedObject: { namespace: 'default' }, reason: 'Tested' } },
  ];
  for (const { path, count, fields } of kinds) {
    for (let first = 0; first < count; first += 20) {
      const names = Array.from({ length: 20 }, (_, index) => `object-${first + index}`);
      await Promise.all(names.map((name) => plane.request('POST', path, { metadata: { name }, ...fields })));
    }
  }
}

async function list(plane: ControlPlane, path: string): Promise<List> {
  const found = await plane.request<List>('GET', path);
  assert(found !== null && found.items.length > 0, `${path} is empty`);
  return found;
}

/** Adds, modifies and deletes an object. Returns what a watch must report. */
async function change(plane: ControlPlane, path: string, round: number): Promise<readonly string[]> {
  const added = await plane.request<Resource>('POST', path, { metadata: { name: `added-${round}` } });
  const labels = { round: String(round) };
  const modified = await plane.request<Resource>('PATCH', `${path}/object-10`, { metadata: { labels } });
  assert(added !== null && modified !== null);
  assert.notEqual(await plane.request('DELETE', `${path}/object-${round}`), null);
  return [
    summary({ type: 'ADDED', object: added }),
    summary({ type: 'MODIFIED', object: modified }),
    `DELETED object-${round}`,
  ];
}

/** The answer to a deletion does not have its version. */
function summary({ type, object }: Change): string {
  const { name, resourceVersion } = object.metadata;
  return type === 'DELETED' ? `${type} ${name}` : `${type} ${name} ${resourceVersion}`;
}

async function watch(plane: ControlPlane, path: string, count: number): Promise<readonly string[]> {
  const [response] = (await once(get(`${plane.url}${path}`), 'response')) as [IncomingMessage];
  const seen: string[] = [];
  for await (const line of createInterface(response)) {
    const event = JSON.parse(line) as Change;
    assert.notEqual(event.type, 'ERROR', line);
    if (seen.push(summary(event)) === count) break;
  }
  response.destroy();
  return seen;
}
