import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Check, type Finding } from '@quorate/admin/findings';
import type { ClusterMember } from '@quorate/client';
import {
  ConfigurationError,
  options as memberOptions,
  type ServerConfiguration,
} from '@quorate/server/configuration';
import { readConfiguration } from '@quorate/server/read-configuration';
import { usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { formatId, parseCount } from '../format/units.ts';
import type { MigrateOptions } from './migrate-options.ts';
import { metricOf, type SourceFacts } from './source-facts.ts';

export type NewMember = {
  /** The arguments of `quorate serve`. */
  readonly flags: readonly string[];
  readonly configuration: ServerConfiguration;
};

/** The new cluster. Its members are complete only if no finding is a failure. */
export type Plan = { readonly members: readonly NewMember[]; readonly findings: readonly Finding[] };

type Address = Pick<ClusterMember, 'name' | 'peerUrls' | 'clientUrls'>;

/** The flags that this command sets for each member. */
const ownFlag =
  /^--?(name|data-dir|initial-cluster|initial-advertise-peer-urls|advertise-client-urls|listen-(?:peer|client)-urls)(=|$)/;

/** Chooses the members and their flags, and checks them as `quorate serve` will. */
export function planMembers(
  facts: SourceFacts,
  given: readonly string[],
  options: MigrateOptions & { readonly outputDir: string },
  { directory }: Context,
): Plan {
  const findings: Finding[] = [];
  const addresses = chooseAddresses(facts.members, options, findings);
  const initialCluster = addresses.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`));
  const shared = given.filter(
    (word, at) => !ownFlag.test(word) && ownFlag.exec(given[at - 1] ?? '')?.[2] !== '',
  );
  const check = new Check('flags');
  const notes = new Map<string, Finding>();
  const parse = (flags: readonly string[]): ReturnType<typeof readConfiguration> =>
    readConfiguration({
      flags,
      environment: {},
      readFile: (path) => readFileSync(resolve(directory, path)),
    });
  const members = addresses.flatMap(({ name, peerUrls, clientUrls }) => {
    const flags = [
      `--name=${name}`,
      `--data-dir=${join(options.outputDir, `${name}.quorate`)}`,
      `--listen-client-urls=${clientUrls.join()}`,
      `--advertise-client-urls=${clientUrls.join()}`,
      `--listen-peer-urls=${peerUrls.join()}`,
      `--initial-advertise-peer-urls=${peerUrls.join()}`,
      `--initial-cluster=${initialCluster.join()}`,
      ...shared,
    ];
    try {
      const { configuration: stated, warnings, overrides } = parse(flags);
      for (const warning of warnings) {
        if (ownFlag.test(`--${overrides.get(warning) ?? ''}`)) continue;
        const text = String(warning);
        notes.set(text, check.found('warning', text, 'docs/reference/etcd-flags.md has the differences.'));
      }
      const replaced = [...given.map((word) => ownFlag.exec(word)?.[1]), ...overrides.values()];
      if (replaced.includes('listen-client-urls')) {
        const text = 'listen-client-urls is replaced: each member listens at its advertised URLs';
        notes.set(text, check.found('warning', text, 'Add other URLs, such as 127.0.0.1, to the commands.'));
      }
      if (!shared.some((word) => word.includes('quota-backend-bytes')))
        flags.push(...quotaFlag(facts, stated));
      return [{ flags, configuration: parse(flags).configuration }];
    } catch (error) {
      if (!(error instanceof ConfigurationError)) throw error;
      const advice = 'Add or correct the flags of the new members after --, or give --initial-cluster.';
      for (const text of error.message.split('\n')) notes.set(text, check.found('failure', text, advice));
      return [];
    }
  });
  if (members.some(({ configuration }) => configuration.forceNewCluster)) {
    findings.push(check.found('failure', 'force-new-cluster would split the cluster', 'Leave it out.'));
  }
  const fine = given.length === 0 ? "none given: add etcd's flags after -- to check them" : 'they fit';
  return { members, findings: [...findings, ...(notes.size === 0 ? [check.ok(fine)] : notes.values())] };
}

/** Keeps a raised quota of the source, unless the user has chosen one. */
function quotaFlag(facts: SourceFacts, { quotaBackendBytes }: ServerConfiguration): readonly string[] {
  const bytes = facts.statuses[0].quotaBytes || metricOf(facts, 'etcd_server_quota_backend_bytes');
  const isDefault = quotaBackendBytes === memberOptions.quotaBackendBytes.default;
  return isDefault && bytes > quotaBackendBytes ? [`--quota-backend-bytes=${bytes}`] : [];
}

function chooseAddresses(
  existing: readonly ClusterMember[],
  options: MigrateOptions,
  findings: Finding[],
): readonly Address[] {
  const offset = parseCount('--port-offset', options.portOffset ?? '0', 0, 65_535);
  const shift = (urls: readonly string[]): string[] =>
    urls.map((url) => url.replace(/(?<=:)\d+(?=\/?$)/, (port) => String(Number(port) + offset)));
  const voters = existing.filter(({ isLearner, name }) => !isLearner && name !== '');
  const peers =
    options.initialCluster === undefined
      ? new Map(voters.map(({ name, peerUrls }) => [name, shift(peerUrls)]))
      : urlsByName('--initial-cluster', options.initialCluster);
  const clients = options.clientUrls === undefined ? null : urlsByName('--client-urls', options.clientUrls);
  const unknown = [...(clients?.keys() ?? [])].find((name) => !peers.has(name));
  if (unknown !== undefined) throw usageError(`--client-urls names ${unknown}, which is not a new member`);
  const check = new Check('members');
  if (options.initialCluster === undefined) {
    for (const { id, name } of existing.filter((member) => !voters.includes(member))) {
      const text = `${name || formatId(id)} is left out: it ${name === '' ? 'has never started' : 'is a learner'}`;
      findings.push(check.found('warning', text, 'Add it later with "quorate member add".'));
    }
    if (peers.size < voters.length) {
      findings.push(check.found('failure', 'several have the same name', 'Give --initial-cluster.'));
    }
  }
  findings.push(check.ok([...peers.keys()].sort().join(', ')));
  return [...peers.keys()].sort().map((name) => {
    // The client URLs of etcd would name the old host.
    const kept = options.initialCluster === undefined ? voters.find((each) => each.name === name) : undefined;
    const clientUrls = clients?.get(name) ?? shift(kept?.clientUrls ?? []);
    if (clientUrls.length === 0) {
      throw usageError(`${name} has no URL for clients`, `Add ${name}=http://HOST:2379 to --client-urls.`);
    }
    return { name, peerUrls: peers.get(name) ?? [], clientUrls };
  });
}

function urlsByName(flag: string, list: string): ReadonlyMap<string, readonly string[]> {
  const urls = new Map<string, readonly string[]>();
  for (const item of list.split(',')) {
    const [, name, url] = /^([^=]+)=(.+)$/.exec(item.trim()) ?? [];
    if (name === undefined || url === undefined) {
      throw usageError(
        `${flag}: ${JSON.stringify(item)} is not NAME=URL`,
        'Write n1=http://HOST:PORT,n2=...',
      );
    }
    urls.set(name, [...(urls.get(name) ?? []), url]);
  }
  return urls;
}
