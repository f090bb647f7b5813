import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openBackupReader } from '@quorate/backup/node';
import { openMember } from 'quorate';
import { eventually } from './eventually.ts';
import { requestTimeoutMs as timeoutMs } from './test-cluster.ts';

/** Writes a continuous backup in which `color` is `blue`. Resolves to its folder. */
export async function writeSmallBackup(directory: string): Promise<string> {
  const folder = join(directory, 'bucket');
  await using member = await openMember({
    dataDir: join(directory, 'lost'),
    backupUrl: pathToFileURL(folder),
  });
  const { revision } = await member.client.put('color', 'blue', { timeoutMs });
  await backedUp(pathToFileURL(folder).href, revision);
  return folder;
}

/** Waits until a continuous backup ends at this revision. */
export async function backedUp(url: string, revision: number): Promise<void> {
  await eventually('the backup has the write', async () => {
    const [chain] = (await openBackupReader({ url })).catalog.chains;
    assert.equal(chain?.spans.at(-1)?.end.revision, revision);
  });
}
