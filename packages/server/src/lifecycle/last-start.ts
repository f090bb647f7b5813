import { isDeepStrictEqual } from 'node:util';
import type { Replica } from '@quorate/replica';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';

/**
 * Records what `restartAlone` and `refuseLoneStart` must know at the next start. Call this before other members can be
 * added.
 */
export async function recordStart(replica: Replica, configuration: ServerConfiguration): Promise<void> {
  const { name, initialCluster, discovery, forceNewCluster: wasForced } = configuration;
  const { identity } = replica.directory;
  const isListedAlone = discovery === null && initialCluster.every((member) => member.name === name);
  const awaitsOthers =
    identity.lastStart?.wasListedAlone === true && replica.status().configuration.addresses.length === 1;
  const lastStart = { wasForced, wasListedAlone: isListedAlone || awaitsOthers };
  if (isDeepStrictEqual(lastStart, identity.lastStart)) return;
  await replica.directory.changeIdentity((current) => ({ ...current, lastStart }));
}
