import { dirname, resolve } from 'node:path';
import type { QuorateClient } from '@quorate/client';
import { saveBackup } from '@quorate/server';
import { NodeFileSystem } from '@quorate/storage/node';
import type { CommandParts, ConnectionOptions } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { formatBytes } from '../format/units.ts';
import { write, writeJson } from '../output.ts';
import { expectDirectory, withFileErrors, refuseDirectory } from './file-names.ts';

type SaveOptions = ConnectionOptions & { readonly json?: boolean };

/** Saves the data of the first member that answers. */
export async function saveSnapshot(file: string, options: SaveOptions, parts: CommandParts): Promise<void> {
  await withFileErrors(() => save(file, options, parts));
}

async function save(file: string, options: SaveOptions, { context, clients }: CommandParts): Promise<void> {
  const path = resolve(context.directory, file);
  refuseDirectory(file, context);
  expectDirectory(dirname(file), context);
  const line = new ProgressLine(context.stderr);
  try {
    const saved = await clients.use(options, context, async (client) => {
      // Find a member that answers first, because a snapshot that fails is not repeated at another member.
      const endpoint = await firstThatAnswers(client, context);
      let received = 0;
      async function* pieces(): AsyncGenerator<Uint8Array> {
        for await (const { bytes, remainingBytes } of client.snapshot({ endpoint, signal: context.signal })) {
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
    if (options.json === true) await writeJson(context.stdout, { file, endpoint, sizeBytes, digest, index });
    else await write(context.stdout, `saved ${formatBytes(sizeBytes)} of ${endpoint} to ${file}\n`);
  } finally {
    line.clear();
  }
}

async function firstThatAnswers(client: QuorateClient, { signal }: Context): Promise<string> {
  const failures: unknown[] = [];
  for (const endpoint of client.endpoints) {
    try {
      await client.status(endpoint, { signal });
      return endpoint;
    } catch (error) {
      failures.push(error);
    }
  }
  throw failures[0];
}
