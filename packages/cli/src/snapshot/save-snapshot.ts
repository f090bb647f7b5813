import { contentOfStream } from '@quorate/backup/etcd-export';
import type { CallOptions, QuorateClient, SnapshotPart } from '@quorate/client';
import { saveBackup } from '@quorate/server';
import { StoreOwner } from '@quorate/storage/owner';
import { NodeFileSystem } from '@quorate/storage/node';
import { ClusterClock } from '../connection/cluster-clock.ts';
import { sharedDirectoryOf } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import { formatBytes } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { transfer } from '../transfer.ts';
import { checkFormat, type FormatOptions, targetPath } from './target-file.ts';
import { describeForEtcd, writeEtcdSnapshot } from './write-etcd-snapshot.ts';

export type SaveOptions = RequestOptions & FormatOptions;

/** Saves the data of the first member that answers. */
export async function saveSnapshot(file: string, options: SaveOptions, cli: Invocation): Promise<void> {
  const { context } = cli;
  checkFormat(options);
  const path = targetPath(file, context);
  const receive = <Saved>(
    save: (
      pieces: AsyncIterable<Uint8Array>,
      endpoint: string,
      line: ProgressLine,
      clock: ClusterClock,
    ) => Promise<Saved>,
  ): Promise<Saved & { readonly endpoint: string }> =>
    cli.request(options, (client) =>
      transfer(file, context, async ({ line, signal }) => {
        // Find a member that answers first, because a snapshot that fails is not retried at another member.
        const endpoint = await firstThatAnswers(client, { signal });
        const pieces = piecesOf(client.snapshot({ signal, endpoint }), line);
        return { endpoint, ...(await save(pieces, endpoint, line, new ClusterClock(client, { signal }))) };
      }),
    );
  if (options.format === 'etcd') {
    const saved = await receive(async (pieces, endpoint, line, clock) => {
      const content = contentOfStream(`the snapshot of ${endpoint}`, pieces);
      const settings = { disableAuth: options.disableAuth === true, dateMs: await clock.dateMs() };
      return writeEtcdSnapshot(path, content, settings, line);
    });
    const text = `saved ${formatBytes(saved.sizeBytes)} of ${saved.endpoint} to ${file}, in etcd's format\n`;
    await cli.print(options, { file, ...saved }, text + describeForEtcd(saved));
    return;
  }
  const saved = await receive((pieces, endpoint) =>
    saveBackup(new NodeFileSystem(ownerOf(endpoint, path, context)), path, pieces),
  );
  const { endpoint, sizeBytes, digest, header } = saved;
  const { index } = header.description;
  await cli.print(
    options,
    { file, endpoint, sizeBytes, digest, index },
    `saved ${formatBytes(sizeBytes)} of ${endpoint} to ${file}\n`,
  );
}

/** To whom root gives the file. Only the socket of a shared directory shows whose store it is. */
function ownerOf(endpoint: string, file: string, context: Context): StoreOwner | null {
  const dataDir = sharedDirectoryOf({ endpoints: endpoint }, context);
  return dataDir === null ? null : StoreOwner.ofFile(dataDir, file);
}

async function* piecesOf(parts: AsyncIterable<SnapshotPart>, line: ProgressLine): AsyncGenerator<Uint8Array> {
  let received = 0;
  for await (const { bytes, remainingBytes } of parts) {
    received += bytes.length;
    line.update(received / (received + remainingBytes), formatBytes(received));
    yield bytes;
  }
}

async function firstThatAnswers(client: QuorateClient, call: CallOptions): Promise<string> {
  const failures: unknown[] = [];
  for (const endpoint of client.endpoints) {
    try {
      await client.status(endpoint, call);
      return endpoint;
    } catch (error) {
      failures.push(error);
    }
  }
  throw failures[0];
}
