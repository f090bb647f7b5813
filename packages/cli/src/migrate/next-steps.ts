import { shellWord } from '@quorate/text';
import type { EtcdSummary } from '@quorate/server';
import { loginName } from '../connection/login-name.ts';
import type { Context } from '../context.ts';
import type { MigrateOptions } from './migrate-options.ts';
import type { NewMember } from './new-members.ts';
import type { SourceFacts } from './source-facts.ts';

export function startCommand(flags: readonly string[], { program }: Context): string {
  return `${program.name} serve ${flags.map(shellWord).join(' ')}`;
}

/** Tells how to start the new members and to compare them with the source. `snapshot` is null in a dry run. */
export function describeNextSteps(
  facts: SourceFacts,
  members: readonly NewMember[],
  snapshot: EtcdSummary | null,
  options: MigrateOptions & { readonly outputDir: string },
  context: Context,
): string {
  const endpoints = members.flatMap(({ configuration }) => configuration.listenClientUrls);
  const taken = facts.members.flatMap(({ peerUrls, clientUrls }) => [...peerUrls, ...clientUrls]);
  const wanted = [...endpoints, ...members.flatMap(({ configuration }) => configuration.listenPeerUrls)];
  const replaces = wanted.some((url) => taken.includes(url));
  const steps = [
    snapshot === null
      ? `Nothing was created. Without --dry-run, ${options.outputDir} gets a data directory for each member.`
      : `${options.outputDir} has the snapshot, and a data directory for each member. Copy each to its host.${members.length > 1 ? ' One is enough if its member starts first: the others then join without data.' : ''}`,
    replaces
      ? 'The new members have the URLs of etcd. Stop etcd, and then start them:'
      : 'Start the members:',
    ...members.map(({ flags }) => `  ${startCommand(flags, context)}`),
  ];
  if (replaces) {
    steps.push('A comparison needs both clusters running: --port-offset gives the new one other ports.');
  } else if (snapshot !== null) {
    const { clientSecurity, clusterSecret } = members[0]?.configuration ?? {};
    // A member without certificate files signs its certificate with the secret, or else with a key of its own.
    const signsItself = clientSecurity?.own === null;
    const flags = Object.entries({
      from: options.from,
      compare: endpoints.join(),
      revision: String(snapshot.revision),
      'allow-overwrites': options.allowOverwrites,
      cacert: options.cacert,
      cert: options.cert,
      key: options.key,
      'server-name': options.serverName,
      user: loginName(options),
      'password-file': options.passwordFile,
      'cluster-secret-file': signsItself ? clusterSecret?.file : undefined,
    }).flatMap(([name, values = []]) => [values].flat().map((value) => shellWord(`--${name}=${value}`)));
    if (options.insecureSkipTlsVerify === true) flags.push('--insecure-skip-tls-verify');
    else if (signsItself && clusterSecret === undefined) flags.push('--compare-insecure-skip-tls-verify');
    steps.push(
      'Compare both clusters before you switch:',
      `  ${context.program.name} migrate ${flags.join(' ')}`,
    );
    if (clientSecurity?.own)
      steps.push(
        'If the new members have another CA than etcd, add --compare-cacert, --compare-cert and --compare-key.',
      );
  }
  return steps.map((step) => `\n${step}\n`).join('');
}
