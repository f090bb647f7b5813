import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { importOnce } from '@quorate/protocol/runtime';
import { hasSecretText } from '@quorate/text';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import type { OpenMemberOptions } from './member-options.ts';

const importSecrets = importOnce(async () => import('@quorate/certificates/secret'));

/** Stands in for the path of a secret that was given as content. */
export const secretContentName = 'clusterSecret';

/** Tells the content of a file from its path. Throws a `ConfigurationError` without the value, which may be a password. */
export function secretSourceOf({
  clusterSecret: given,
}: OpenMemberOptions): ServerConfiguration['clusterSecret'] {
  if (given === undefined) return undefined;
  if (typeof given !== 'string' || hasSecretText(given)) {
    const content = Buffer.from(given);
    return { file: secretContentName, content: () => content };
  }
  if (existsSync(given)) return { file: resolve(given) };
  const message = 'is neither a cluster secret nor the path of a file; make one with "quorate secret create"';
  throw new ConfigurationError([{ source: 'clusterSecret', message }]);
}

/** Gives the member's client a certificate for its one-round-trip writes to the others. Its name grants no rights. */
export async function withClientTls(
  options: OpenMemberOptions,
  { clusterSecret }: ServerConfiguration,
): Promise<OpenMemberOptions> {
  if (clusterSecret === undefined || options.clientTls !== undefined) return options;
  const { parseSecrets, readSecretFile, secretClientTls } = await importSecrets();
  const { file, content } = clusterSecret;
  const read = () => (content === undefined ? readSecretFile(file) : parseSecrets(content(), file));
  return { ...options, clientTls: secretClientTls('embedded member', read) };
}
