import { type ExportedFile, exportEtcdFile, LockoutError } from '@quorate/backup/etcd-export';
import { NodeFileSystem } from '@quorate/storage/node';
import { CliError } from '../cli-error.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import { counted } from '../format/units.ts';

/** etcd refuses writes while its database is larger, unless it has `--quota-backend-bytes`. */
const defaultQuotaBytes = 2 * 1024 ** 3;

const lockoutHint =
  'Or add --disable-auth: etcd then starts without authentication, until you run "etcdctl user passwd" and "etcdctl auth enable".';

/** A file for etcd, with what its user must know, in sentences. */
export type WrittenForEtcd = ExportedFile & { readonly format: 'etcd'; readonly notes: readonly string[] };

/** Writes the content of a snapshot in etcd's format. Keys with a TTL get the time that they have left at `dateMs`. */
export async function writeEtcdSnapshot(
  file: string,
  content: AsyncIterable<Uint8Array>,
  { disableAuth, dateMs }: { readonly disableAuth: boolean; readonly dateMs: number },
  line: ProgressLine,
): Promise<WrittenForEtcd> {
  try {
    const progress = (portion: number): void => line.update(portion, 'checking');
    const fileSystem = new NodeFileSystem();
    const exported = await exportEtcdFile({ fileSystem, file, content, disableAuth, dateMs, progress });
    return { format: 'etcd', ...exported, notes: notesOn(exported, disableAuth) };
  } catch (error) {
    if (!(error instanceof LockoutError)) throw error;
    throw new CliError(error.message, { hint: lockoutHint, cause: error });
  }
}

/** The lines that follow the one that names the file. */
export function describeForEtcd({ revision, hashKv, notes }: WrittenForEtcd): string {
  const hash = `etcd's HashKV at revision ${revision} is ${hashKv}. Compare it with: etcdctl endpoint hashkv --rev ${revision}`;
  return [hash, ...notes].map((note) => `${note}\n`).join('');
}

function notesOn(exported: ExportedFile, disableAuth: boolean): readonly string[] {
  const { lostPasswords, leftOut, leases, revision, sizeBytes, isNewlyCompacted, users } = exported;
  const notes = [
    disableAuth &&
      'Authentication is off in this file: whoever reaches etcd may do everything, until you run "etcdctl auth enable".',
    lostPasswords.length > 0 &&
      `etcd cannot check scrypt passwords, so ${counted(lostPasswords.length, 'user')} cannot log in there: ${lostPasswords.join(', ')}. Run "etcdctl user passwd NAME" after the restore. Or start the members with --password-hash bcrypt, run "quorate user passwd NAME", and save a new snapshot.`,
    isNewlyCompacted &&
      `The history before revision ${revision} is marked as compacted, because etcd could not keep that revision otherwise.`,
    leftOut.clientSessions > 0 &&
      `Left out: ${counted(leftOut.clientSessions, 'client session')}. etcd has none, so a write that is retried there may take effect twice.`,
    leftOut.hasQuotas && 'Left out: the quotas. etcd has none for prefixes.',
    leftOut.hasAlarms && 'Left out: the alarms.',
    leases > 0 &&
      `Left out: the remaining time of granted leases. Each restarts with its full TTL. A key's own TTL goes on with what is left now, when etcd starts.`,
    users > 0 && 'Left out: the tokens of users, who must log in again.',
    sizeBytes > 0.8 * defaultQuotaBytes &&
      "The file is near or above etcd's default quota of 2 GiB: start etcd with a larger --quota-backend-bytes.",
  ];
  return notes.filter((note) => note !== false);
}
