import { existsSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import type {
  CertificateDirectory,
  CertificateEntry,
  CertificateRequest,
  ValidTime,
} from '@quorate/certificates';
import type { Command } from 'commander';
import { refuseEmpty, usageError } from '../cli-error.ts';
import { secretFileOf } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { formatTable } from '../format/table.ts';
import { counted, parseCount } from '../format/units.ts';
import type { Invocation } from '../invocation.ts';
import { styled } from '../output.ts';

type DirectoryOptions = {
  readonly dir: string;
  readonly json?: boolean;
  readonly clusterSecretFile?: string;
};
type CreateOptions = DirectoryOptions & {
  readonly member?: readonly string[];
  readonly client?: readonly string[];
  readonly days?: string;
  readonly overwrite?: boolean;
};
type RenewOptions = DirectoryOptions & { readonly days?: string };

const createDescription = `Creates keys and certificates for members and clients. If the directory has no certificate authority yet, the command creates one first. Run it again to add members and clients later.

  quorate certs create --member n1=https://10.0.0.1:2380 --member n2=https://10.0.0.2:2380 --client root

Copy ca.crt and the two files of a member to its host, and name them in --trusted-ca-file, --cert-file and --key-file, and in the same options with --peer- before their names. Clients take theirs with --cacert, --cert and --key.

Only making and renewing certificates needs ca.key. Whoever has it can become any member or user: keep it elsewhere.

With --cluster-secret-file, the secret signs instead of ca.key. Only clients need files then, and they do not expire unless --days says so.`;

const revokeDescription = `Adds every certificate issued for these names to revoked.crl in the directory. Copy that file to every member, and name it in --client-crl-file and --peer-crl-file. Members reload it within ten seconds, and disconnect the owners.

Without names, it only writes the list. Start members with an empty list, so that a revocation needs no restart.`;

const renewDescription = `Extends certificates from now on. Their keys and names stay the same, so copy only the .crt files. Members and clients reload them automatically.

Without names, it renews the certificates of all members and clients. The CA is named "ca", and lasts for ten years: its new certificate must reach everybody before the old one expires.`;

/** `quorate certs` */
export function addCerts(program: Command, cli: Invocation): void {
  const certs = program
    .command('certs')
    .summary('create, renew, revoke and list TLS certificates')
    .description('Manages TLS certificates, if you have no certificate authority of your own.');
  withCa(certs.command('create'))
    .summary('create certificates for members and clients')
    .description(createDescription)
    .option(
      '--member <name=url>',
      'a member, its peer URL, and any other host names or addresses, separated by commas; may be repeated',
      collect,
    )
    .option('--client <name>', 'the user name of a client; may be repeated', collect)
    .option('--days <n>', 'how long the certificates are valid (default: 365)')
    .option('--overwrite', 'replace existing keys and certificates')
    .action(async (options: CreateOptions) => create(options, cli));
  withCa(certs.command('renew'))
    .summary('renew certificates')
    .description(renewDescription)
    .argument('[name...]', 'the members and clients')
    .option('--days <n>', 'how long the certificates are valid (default: 365, and 3650 for the CA)')
    .action(async (names: readonly string[], options: RenewOptions) => renew(names, options, cli));
  withCa(certs.command('revoke'))
    .summary('revoke certificates')
    .description(revokeDescription)
    .argument('[name...]', 'the members and clients')
    .action(async (names: readonly string[], options: DirectoryOptions) => revoke(names, options, cli));
  withDirectory(certs.command('list'))
    .alias('ls')
    .summary('show certificates and when they expire')
    .description('Shows the certificates in a directory and when they expire.')
    .action(async (options: DirectoryOptions) => print(await open(options, cli), null, options, cli));
}

function withDirectory(command: Command): Command {
  return command
    .option('-d, --dir <dir>', 'the directory of the certificates', './certs')
    .option('--json', 'print JSON');
}

function withCa(command: Command): Command {
  return withDirectory(command).option(
    '--cluster-secret-file <file>',
    'sign with this secret (default without ca.key: $QUORATE_CLUSTER_SECRET_FILE)',
  );
}

function collect(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}

async function create(options: CreateOptions, cli: Invocation): Promise<void> {
  const { member: members = [], client: clients = [], overwrite = false } = options;
  const requests: readonly CertificateRequest[] = [
    ...members.map(parseMember),
    ...clients.map((name) => ({ kind: 'client', name }) as const),
  ];
  if (requests.length === 0) {
    throw usageError('no member or client given', 'Give --member NAME=URL or --client NAME.');
  }
  const hasSecret = signingSecret(options, cli) !== undefined;
  if (hasSecret && members.length > 0) {
    throw usageError('members with a cluster secret make their own certificates', 'Leave out --member.');
  }
  const valid = await validFor(options.days, hasSecret ? null : 365);
  const directory = await open(options, cli);
  if (!hasSecret && !(await directory.hasAuthority())) await directory.createAuthority();
  await directory.issue(requests, { valid, overwrite });
  await print(directory, new Set(requests.map(({ name }) => name)), options, cli);
}

function parseMember(text: string): CertificateRequest {
  const [, name, peerUrl, others] = /^([^=]+)=([^,]+)(?:,(.*))?$/.exec(text) ?? [];
  if (name === undefined || peerUrl === undefined) {
    throw usageError(
      `--member must be NAME=URL, not ${JSON.stringify(text)}`,
      'For example: n1=https://10.0.0.1:2380.',
    );
  }
  return { kind: 'member', name, peerUrl, hosts: others?.split(',') ?? [] };
}

async function renew(names: readonly string[], options: RenewOptions, cli: Invocation): Promise<void> {
  const directory = await open(options, cli);
  const others = names.filter((name) => name !== caName);
  const all = await listed(directory);
  const renewed =
    names.length > 0
      ? others
      : all.flatMap(({ name, kind, isRevoked }) =>
          (kind === 'member' || kind === 'client') && isRevoked !== true ? [name] : [],
        );
  const hasSecret = signingSecret(options, cli) !== undefined;
  if (names.includes(caName) && !hasSecret)
    await directory.renew([caName], await validFor(options.days, 3_650));
  await directory.renew(renewed, await validFor(options.days, hasSecret ? null : 365));
  await print(directory, new Set([...names, ...renewed]), options, cli);
}

async function revoke(names: readonly string[], options: DirectoryOptions, cli: Invocation): Promise<void> {
  const directory = await open(options, cli);
  const count = await directory.revoke(names);
  const file = directory.revocationFile;
  const text = `${relative(cli.context.directory, file)} lists ${counted(count, 'certificate')}.
It takes effect on the members that have a copy in --client-crl-file and --peer-crl-file.
`;
  await cli.print(options, { file, count }, text);
}

type Listed = CertificateEntry & { readonly isRevoked?: boolean };

async function listed(directory: CertificateDirectory): Promise<readonly Listed[]> {
  return Promise.all(
    (await directory.list()).map(async (entry) =>
      entry.kind !== 'unreadable' && (await directory.isRevoked(entry.name))
        ? { ...entry, isRevoked: true }
        : entry,
    ),
  );
}

/** The file of the secret that signs. The variable does not override the directory's own CA. */
function signingSecret(options: DirectoryOptions, { context }: Invocation): string | undefined {
  const hasKey = existsSync(resolve(context.directory, options.dir, `${caName}.key`));
  return hasKey && options.clusterSecretFile === undefined ? undefined : secretFileOf(options, context);
}

const caName = 'ca';
/** A hundred years. */
const daysMax = 36_500;

/** Loads the library only now, because the help does not need it. */
async function open(options: DirectoryOptions, cli: Invocation): Promise<CertificateDirectory> {
  refuseEmpty('--dir', options.dir, 'Give a directory, or . for the current one.');
  const { CertificateDirectory: Directory } = await import('@quorate/certificates');
  return new Directory(resolve(cli.context.directory, options.dir), signingSecret(options, cli));
}

/** If `usual` is null, certificates do not expire by default. */
async function validFor(days: string | undefined, usual: number | null): Promise<ValidTime> {
  const count = days === undefined ? usual : parseCount('--days', days, 1, daysMax);
  if (count === null) return (await import('@quorate/certificates/secret')).always;
  return (await import('@quorate/certificates')).validFor(count);
}

/** Prints the certificates with the given names, or all of them. */
async function print(
  directory: CertificateDirectory,
  names: ReadonlySet<string> | null,
  options: DirectoryOptions,
  cli: Invocation,
): Promise<void> {
  const { stdout, directory: current } = cli.context;
  const all = await listed(directory);
  const entries = all.filter(({ name }) => names === null || names.has(name));

  const rows = entries.map((entry) => {
    const file = relative(current, entry.certificateFile);
    return [entry.name, entry.kind, remaining(entry, stdout), file];
  });
  const table = formatTable(['NAME', 'KIND', 'EXPIRES', 'CERTIFICATE'], rows);
  await cli.print(options, { certificates: entries }, table);
}

/** The day on which a certificate expires, and how far away that is. */
function remaining({ expires, isRevoked }: Listed, output: Context['stdout']): string {
  if (expires === null) return '';
  if (isRevoked === true) return styled(output, 'red', 'revoked');
  if (expires.getUTCFullYear() === 9999) return 'never';
  const remainingMs = expires.getTime() - Date.now();
  const day = expires.toISOString().slice(0, 10);
  if (remainingMs < 0) return styled(output, 'red', `${day}, expired`);
  const days = Math.round(remainingMs / (24 * 60 * 60 * 1_000));
  const text = `${day}, in ${counted(days, 'day')}`;
  return days < 30 ? styled(output, 'yellow', text) : text;
}
