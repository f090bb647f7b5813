import { dirname, resolve } from 'node:path';
import type { CallOptions, QuorateClient } from '@quorate/client';
import { saveBackup } from '@quorate/server';
import { NodeFileSystem } from '@quorate/storage/node';
import { ProgressLine } from '../format/progress-line.ts';
import { formatBytes } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { expectDirectory, refuseDirectory } from './file-names.ts';

/** Saves the data of the first member that answers. */
export async function saveSnapshot(file: string, options: RequestOptions, cli: Invocation): Promise<void> {
  const { context } = cli;
  const path = resolve(context.directory, file);
  refuseDirectory(file, context);
  expectDirectory(dirname(file), context);
  using line = new ProgressLine(context.stderr);
  const saved = await cli.request(options, async (client, call) => {
    // Find a member that answers first, because a snapshot that fails is not repeated at another member.
    const endpoint = await firstThatAnswers(client, call);
    let received = 0;
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for await (const { bytes, remainingBytes } of client.snapshot({ ...call, endpoint })) {
        received += bytes.length;
        line.update(received / (received + remainingBytes), formatBytes(received));
        yield bytes;
      }
    }
    return { endpoint, ...(await saveBackup(new NodeFileSystem(), path, pieces())) };
  });
  line.clear();
  const { endpoint, sizeBytes, digest, header } = saved;
  const { index } = header.description;
  await cli.print(
    options,
    { file, endpoint, sizeBytes, digest, index },
    `saved ${formatBytes(sizeBytes)} of ${endpoint} to ${file}\n`,
  );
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
