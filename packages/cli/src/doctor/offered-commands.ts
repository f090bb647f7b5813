import { resolve } from 'node:path';
import type { Finding } from '@quorate/admin/findings';
import { shellWord } from '@quorate/text';
import { type ConnectionOptions, defaultEndpoints, endpointsOf } from '../connection/connection.ts';
import { loginName } from '../connection/login-name.ts';
import type { Context } from '../context.ts';
import type { ExaminedMember } from './examination.ts';

/** A command that sends requests, up to its closing quotation mark. Its arguments may be quoted for a shell. */
const request =
  /"quorate (?:alarm|cluster-version|compact|del|doctor|member|queues|quota|status|usage|user)\b(?:'[^']*'|\\'|[^"'\\])*(?=")/g;
const listing = /"quorate backup list(?=")/g;
/** The options of a member that say where its bucket is, and how to reach it. */
const bucketOption = /^backup-(s3-.+|ca-file|credentials-file)$/;

/**
 * Completes the commands in the findings, so that a copied one reaches the examined store or its backup, from any directory. This
 * happens here because members word some of the findings, and do not know how the command has reached them.
 */
export function addressCommands(
  findings: readonly Finding[],
  members: readonly ExaminedMember[],
  options: ConnectionOptions,
  context: Context,
): readonly Finding[] {
  const appending = (words: readonly string[]) => (command: string) =>
    [command, ...words.map(shellWord)].join(' ');
  const toStore = appending(connectionArguments(options, context));
  return findings.map((finding) => {
    const toBackup = appending(backupArguments(members, finding.member));
    const complete = (text: string): string => text.replace(request, toStore).replace(listing, toBackup);
    return { ...finding, text: complete(finding.text), advice: finding.advice && complete(finding.advice) };
  });
}

/** The target is named even if a variable gave it, because that may have been set for one command. A password is left out. */
function connectionArguments(options: ConnectionOptions, context: Context): readonly string[] {
  const absolute = (path?: string | null): string | undefined =>
    path ? resolve(context.directory, path) : undefined;
  const endpoints = endpointsOf(options, context).replace(
    /((?:^|,)\s*unixs?:\/\/)([^,]+)/g,
    (_, scheme: string, path: string) => `${scheme}${absolute(path)}`,
  );
  const target =
    options.endpoints === undefined && options.dataDir !== undefined
      ? { 'data-dir': absolute(options.dataDir) }
      : {
          endpoints:
            options.endpoints === undefined && endpoints === defaultEndpoints ? undefined : endpoints,
        };
  const values = {
    ...target,
    'cluster-secret-file': absolute(options.clusterSecretFile),
    cacert: absolute(options.cacert),
    cert: absolute(options.cert),
    key: absolute(options.key),
    'server-name': options.serverName,
    user: loginName(options),
    'password-file': options.passwordFile === '-' ? '-' : absolute(options.passwordFile),
  };
  return [
    ...Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value])),
    ...(options.insecureSkipTlsVerify === true ? ['--insecure-skip-tls-verify'] : []),
  ];
}

/** The backup of the member `name`, or else of any member. */
function backupArguments(members: readonly ExaminedMember[], name: string | null): readonly string[] {
  const candidates = members.filter(({ diagnosis }) => diagnosis?.backup !== undefined);
  const { backup, settings = [] } =
    (candidates.find((each) => each.name === name) ?? candidates[0])?.diagnosis ?? {};
  const given = settings.filter((each) => bucketOption.test(each.name) && each.argument !== '');
  return backup === undefined
    ? []
    : [backup.url, ...given.flatMap((each) => [`--${each.name}`, each.argument])];
}
