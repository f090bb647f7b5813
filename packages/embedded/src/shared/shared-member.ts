import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Connection,
  type Credentials,
  networkConnector,
  parseEndpoint,
  QuorateError,
} from '@quorate/client';
import { importOnce } from '@quorate/protocol/runtime';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { clientSocketOf, resolveLinks } from '@quorate/server/directory-sockets';
import { messageLimits } from '../message-limits.ts';
import type { EmbeddedMember } from '../embedded-member.ts';
import { toHandle } from '../member-handle.ts';
import type { OpenMemberOptions } from '../member-options.ts';
import { withClientTls } from '../member-secret.ts';
import { SharedConnection } from './shared-connection.ts';
import { SharedDirectory } from './shared-directory.ts';
import { readSharedMetrics } from './shared-metrics.ts';
import type { SharedView } from './shared-view.ts';
import { ThreadedDirectory } from './thread/threaded-directory.ts';

type DirectoryUse = SharedDirectory | ThreadedDirectory;

const importHosting = importOnce(async () => import('./hosting.ts'));

/** Each attempt waits a second for a host, so these last about as long as a call's default timeout. */
const backupAttemptsMax = 5;
const backupRetryPauseMs = 100;

/** Does the work of `openMember` with `shared`. The client of the host goes through the socket too, so a takeover changes nothing for it. */
export async function shareMember(
  given: OpenMemberOptions,
  configured: ServerConfiguration,
): Promise<EmbeddedMember> {
  const options = await withClientTls(given, configured);
  const directory = await openDirectory({ ...options, dataDir: resolve(configured.dataDir) }, configured);
  const { view } = directory;
  await awaitOpened(directory, options.signal);
  const configuration = { ...configured, dataDir: directory.dataDir };
  const endpoint = parseEndpoint(`unix://${clientSocketOf(configuration.dataDir)}`);
  const overSocket = networkConnector({ endpoints: [endpoint.address], ...messageLimits });
  const source = {
    ready: view.ready,
    failed: view.failed,
    trouble: () => view.trouble(),
    connect: (credentials: Credentials): Connection =>
      new SharedConnection(view, configuration.name, overSocket(endpoint, credentials)),
    clientUrls: () => view.state?.clientUrls ?? [],
    isLeader: () => view.state?.isLeader ?? false,
    metrics: async () => readSharedMetrics(configuration.dataDir, view),
    close: async () => directory.close(),
  };
  const member = toHandle(source, options, configuration);
  const save = member.saveBackup.bind(member);
  return Object.assign(member, {
    saveBackup: async (file: string) => acrossTakeovers(view, async () => save(file)),
  });
}

/** Loads the server only if this thread may host. */
async function openDirectory(
  options: OpenMemberOptions,
  configured: ServerConfiguration,
): Promise<DirectoryUse> {
  const { dataDir, mayHost = true, thread = false } = options;
  if (!mayHost)
    return SharedDirectory.open(options, { ...configured, dataDir: await resolveLinks(dataDir) }, null);
  if (thread) return ThreadedDirectory.open(options);
  const hosting = await (await importHosting()).Hosting.prepare(options, { ...configured, dataDir });
  return SharedDirectory.open(options, { ...configured, dataDir: hosting.dataDir }, hosting);
}

/** Retries a backup that finds no host or loses it, as other calls do. The file appears only when it is complete. */
async function acrossTakeovers(view: SharedView, save: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await save();
    } catch (error) {
      const isUnavailable = error instanceof QuorateError && error.code === 'unavailable';
      if (!isUnavailable || view.hasEnded || attempt === backupAttemptsMax) throw error;
    }
    await sleep(backupRetryPauseMs);
  }
}

async function awaitOpened(directory: DirectoryUse, signal: AbortSignal | undefined): Promise<void> {
  const cancel = (): void => void Promise.allSettled([directory.close()]);
  if (signal?.aborted === true) cancel();
  signal?.addEventListener('abort', cancel);
  try {
    await directory.view.opened;
  } catch (error) {
    await directory.close();
    throw error;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}
