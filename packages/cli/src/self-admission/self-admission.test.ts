import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import type { AddedMember, ClusterMember } from '@quorate/client';
import { createLogger, ServerError } from '@quorate/server';
import { SelfAdmission } from './self-admission.ts';
import type { StatefulSet } from './stateful-set.ts';

const peerUrl = 'http://q-2:2380';
/** The id in the data directory. */
const ownId = 0xa2n;

function member(id: bigint, url: string, name = `m${id}`): ClusterMember {
  return { id, name, peerUrls: [url], clientUrls: [], isLearner: name === '' };
}

/** The membership of a cluster that allows every change. */
class Cluster {
  #all: readonly ClusterMember[];
  readonly changes: string[] = [];

  constructor(...members: readonly ClusterMember[]) {
    this.#all = members;
  }

  async members(): Promise<readonly ClusterMember[]> {
    return this.#all;
  }

  async addMember(peerUrls: readonly string[]): Promise<AddedMember> {
    const [url = ''] = peerUrls;
    const added = member(0xbbn, url, '');
    this.changes.push(`add ${url}`);
    this.#all = [...this.#all, added];
    return { member: added, members: this.#all };
  }

  async removeMember(id: bigint): Promise<readonly ClusterMember[]> {
    this.changes.push(`remove ${id.toString(16)}`);
    this.#all = this.#all.filter((each) => each.id !== id);
    return this.#all;
  }
}

describe('a member that admits itself', () => {
  let dataDir = '';
  const logged: string[] = [];
  const isFinal: Pick<StatefulSet, 'ordinalOf' | 'isScaledDownPast'> = {
    ordinalOf: () => 2,
    isScaledDownPast: async () => true,
  };

  beforeEach(async () => {
    logged.length = 0;
    dataDir = await mkdtemp(join(tmpdir(), 'quorate-self-admission-'));
    const identity = { formatVersion: 2, clusterId: 'c1', memberId: ownId.toString(16), name: 'q-2' };
    await writeFile(join(dataDir, 'identity.json'), JSON.stringify(identity));
  });

  afterEach(async () => rm(dataDir, { recursive: true, force: true }));

  const hasData = async (): Promise<boolean> => (await readdir(dataDir)).includes('identity.json');

  function admission(cluster: Cluster, outageMaxMs = Infinity): SelfAdmission {
    return new SelfAdmission({
      configuration: { name: 'q-2', dataDir, initialAdvertisePeerUrls: [peerUrl] },
      client: cluster,
      logger: createLogger(
        { name: 'q-2', logLevel: 'info', logFormat: 'json' },
        { write: (line: string) => logged.push(line) },
      ),
      statefulSet: isFinal,
      stopping: new AbortController().signal,
      retryMs: 1,
      outageMaxMs,
    });
  }

  test('leaves when its pod goes for good, and deletes its data', async () => {
    const cluster = new Cluster(member(0xa1n, 'http://q-1:2380'), member(ownId, peerUrl));
    const self = admission(cluster);
    await self.attend(self.leaveIfFinal());
    assert.deepEqual(cluster.changes, ['remove a2']);
    assert.equal(await hasData(), false);
  });

  test('stops with its data if the cluster has lost its majority', async () => {
    const cluster = new Cluster();
    cluster.members = () => Promise.reject(new Error('no leader'));
    const self = admission(cluster, 5);
    await self.attend(self.leaveIfFinal());
    assert.match(logged.join(), /stopping without leaving the cluster/);
    assert.equal(await hasData(), true);
  });

  test('leaves also if the cluster has it at another URL than its configuration', async () => {
    const cluster = new Cluster(member(0xa1n, 'http://q-1:2380'), member(ownId, 'https://q-2:2380'));
    const self = admission(cluster);
    await self.attend(self.leaveIfFinal());
    assert.deepEqual(cluster.changes, ['remove a2']);
  });

  test('keeps its data if the members that answer do not know it', async () => {
    const cluster = new Cluster(member(0xb1n, 'http://other:2380'), member(0xb2n, peerUrl));
    const self = admission(cluster);
    await self.attend(self.leaveIfFinal());
    assert.deepEqual(cluster.changes, []);
    assert.equal(await hasData(), true);
  });

  test('replaces the earlier member once, and leaves the data to the server', async () => {
    const cluster = new Cluster(member(0xa1n, 'http://q-1:2380'), member(ownId, peerUrl));
    await admission(cluster).admit(ownId);
    await assert.rejects(admission(cluster).admit(ownId), /it has member bb/);
    assert.deepEqual(cluster.changes, ['remove a2', `add ${peerUrl}`]);
    assert.equal(await hasData(), true);
  });

  test('is added once, and says why it still cannot start', async () => {
    const cluster = new Cluster(member(0xa1n, 'http://q-1:2380'));
    await admission(cluster).admit(null);
    await assert.rejects(admission(cluster).admit(null), /check that the peer certificate/);
    assert.deepEqual(cluster.changes, [`add ${peerUrl}`]);
  });

  test('keeps its data when it fails for another reason', async () => {
    const failure = new Error('it had to stop', { cause: new ServerError('disk-full', 'no space') });
    const stopped = admission(new Cluster()).attend(Promise.reject(failure));
    await assert.rejects(stopped, failure);
    assert.equal(await hasData(), true);
  });
});
