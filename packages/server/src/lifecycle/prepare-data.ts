import { createIgnoredDirectory, DataDirectory, finishReplacement } from '@quorate/storage';
import { logSizes } from '../configuration/log-sizes.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import type { MemberHost } from './configured-member.ts';
import { importLmdbIfNeeded } from './engine.ts';
import { discardFalseStart } from './joining/discard-false-start.ts';
import { memberIdentity } from './joining/member-identity.ts';
import { refuseLoneStart } from './joining/refuse-lone-start.ts';
import { refuseOlderHistory } from './joining/refuse-older-history.ts';
import { type Loss, replaceMember } from './joining/replace-member.ts';
import { forgetReplacementRequest } from './joining/replacement-request.ts';
import { withReplacement } from './log-damage.ts';
import { restartAlone } from './recovery/restart-alone.ts';

/**
 * Prepares the data directory before the member opens it. Every check that can refuse the start runs before the first
 * change to the directory, except that an interrupted replacement is completed first. `loss` is why the last start
 * could not use the data. Rejects with a ServerError or a StorageError.
 */
export async function prepareData(
  configuration: ServerConfiguration,
  initialMembers: () => Promise<ServerConfiguration>,
  host: MemberHost,
  loss: Loss | null,
): Promise<void> {
  await importLmdbIfNeeded(configuration);
  if (loss !== null) return replaceMember(loss, { ...host, configuration: await initialMembers() });
  const options = { ...host, configuration };
  const { segmentMaxBytes } = logSizes(configuration);
  // The replacement request belonged to the old member. It must not make the successor rejoin after a removal.
  if (await finishReplacement({ ...host, path: configuration.dataDir, segmentMaxBytes }))
    forgetReplacementRequest(configuration.dataDir, host.logger);
  await discardFalseStart(options);
  const found = await DataDirectory.identityOf(host.fileSystem, configuration.dataDir);
  if (found === null) return createIgnoredDirectory(host.fileSystem, configuration.dataDir);
  const known = configuration.peerUrlAlias === undefined ? configuration : await initialMembers();
  // The directory belongs to another member. Opening it fails later, with an error that names the difference.
  if ((await memberIdentity(known, found, async () => null)) !== found) return;
  await refuseOlderHistory(found, host);
  await refuseLoneStart(found, { ...options, initialMembers }).catch(async (error: unknown) => {
    throw await withReplacement(error, configuration, host.fileSystem);
  });
  await restartAlone(options);
}
