import { relative, resolve } from 'node:path';
import type {
  CertificateDirectory,
  CertificateEntry,
  CertificateRequest,
  ValidTime,
} from '@quorate/certificates';
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { formatTable } from '../format/table.ts';
import { counted, parseCount } from '../format/units.ts';
import type { Invocation } from '../invocation.ts';
import { styled } from '../output.ts';

type DirectoryOptions = { readonly dir: string; readonly json?: boolean };
type CreateOptions = DirectoryOptions & {
  readonly member?: readonly string[];
  readonly client?: readonly string[];
  readonly days?: string;
  readonly overwrite?: boolean;
};
type RenewOptions = DirectoryOptions & { readonly days?: string };

const createDescription = `Makes keys and certificates for members and clients. If the directory has no certificate authority yet, the command makes one there first. Run it again to add members and clients later.

  quorate certs create --member n1=https://10.0.0.1:2380 --member n2=https://10.0.0.2:2380 --client root

Copy ca.crt and the two files of a member to its host, and name them in --trusted-ca-file, --cert-file and --key-file, and in the same options with --peer- before their names. Clients take theirs with --cacert, --cert and --key.

Only making and renewing certificates needs ca.key. Whoever has it can become any member or user: keep it elsewhere.`;

const renewDescription = `Extends certificates from now on. Their keys and names stay the same, so copy only the .crt files. Members and clients read them again by themselves.

Without names, it renews the certificates of all members and clients. The CA is named "ca", and lasts for ten years: its new certificate must reach everybody before the old one expires.`;

/** `quorate certs` */
export function addCerts(program: Command, cli: Invocation): void {
  const certs = program
    .command('certs')
    .summary('make, renew and list certificates for TLS')
    .description('Makes certificates for TLS, for those who have no certificate authority of their own.');
  withDirectory(certs.command('create'))
    .summary('make certificates for members and clients')
    .description(createDescription)
    .option(
      '--member <name=url>',
      'a member and its peer URL, and after commas other host names and addresses of it; may be repeated',
      collect,
    )
    .option('--client <name>', 'a client: the name is that of its user; may be repeated', collect)
    .option('--days <n>', 'how long the certificates are valid (default: 365)')
    .option('--overwrite', 'replace the keys and certificates that these names have')
    .action(async (options: CreateOptions) => create(options, cli));
  withDirectory(certs.command('renew'))
    .summary('extend certificates')
    .description(renewDescription)
    .argument('[name...]', 'the members and clients')
    .option('--days <n>', 'how long the certificates are valid (default: 365, and 3650 for the CA)')
    .action(async (names: readonly string[], options: RenewOptions) => renew(names, options, cli));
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
    throw usageError('no certificate is asked for', 'Give --member NAME=URL or --client NAME.');
  }
  const valid = await validFor(options.days, 365);
  const directory = await open(options, cli);
  if (!(await directory.hasAuthority())) await directory.createAuthority();
  await directory.issue(requests, { valid, overwrite });
  await print(directory, new Set(requests.map(({ name }) => name)), options, cli);
}

function parseMember(text: string): CertificateRequest {
  const [, name, peerUrl, others] = /^([^=]+)=([^,]+)(?:,(.*))?$/.exec(text) ?? [];
  if (name === undefined || peerUrl === undefined) {
    throw usageError(
      `--member must be NAME=URL, not ${JSON.stringify(text)}`,
      'Write for example n1=https://10.0.0.1:2380.',
    );
  }
  return { kind: 'member', name, peerUrl, hosts: others?.split(',') ?? [] };
}

async function renew(names: readonly string[], options: RenewOptions, cli: Invocation): Promise<void> {
  const directory = await open(options, cli);
  const others = names.filter((name) => name !== caName);
  const all = await directory.list();
  const renewed =
    names.length > 0
      ? others
      : all.flatMap(({ name, kind }) => (kind === 'member' || kind === 'client' ? [name] : []));
  if (names.includes(caName)) await directory.renew([caName], await validFor(options.days, 3_650));
  await directory.renew(renewed, await validFor(options.days, 365));
  await print(directory, new Set([...names, ...renewed]), options, cli);
}

const caName = 'ca';
/** A hundred years. */
const daysMax = 36_500;

/** Loads the library only now, because the help does not need it. */
async function open({ dir }: DirectoryOptions, cli: Invocation): Promise<CertificateDirectory> {
  const { CertificateDirectory: Directory } = await import('@quorate/certificates');
  return new Directory(resolve(cli.context.directory, dir));
}

async function validFor(days: string | undefined, usual: number): Promise<ValidTime> {
  const certificates = await import('@quorate/certificates');
  return certificates.validFor(days === undefined ? usual : parseCount('--days', days, 1, daysMax));
}

/** Prints the certificates with the given names, or all of them. */
async function print(
  directory: CertificateDirectory,
  names: ReadonlySet<string> | null,
  options: DirectoryOptions,
  cli: Invocation,
): Promise<void> {
  const { stdout, directory: current } = cli.context;
  const all = await directory.list();
  const entries = all.filter(({ name }) => names === null || names.has(name));

  const rows = entries.map((entry) => {
    const file = relative(current, entry.certificateFile);
    return [entry.name, entry.kind, remaining(entry, stdout), file];
  });
  const table = formatTable(['NAME', 'KIND', 'EXPIRES', 'CERTIFICATE'], rows);
  await cli.print(options, { certificates: entries }, table);
}

/** The day on which a certificate expires, and how far away that is. */
function remaining({ expires }: CertificateEntry, output: Context['stdout']): string {
  if (expires === null) return '';
  const remainingMs = expires.getTime() - Date.now();
  const day = expires.toISOString().slice(0, 10);
  if (remainingMs < 0) return styled(output, 'red', `${day}, expired`);
  const days = Math.round(remainingMs / (24 * 60 * 60 * 1_000));
  const text = `${day}, in ${counted(days, 'day')}`;
  return days < 30 ? styled(output, 'yellow', text) : text;
}
