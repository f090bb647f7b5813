import { basename, join } from 'node:path';
import { Check, type Finding } from '@quorate/admin/findings';
import { fileWarnings } from '@quorate/backup/files';
import { openSource } from '@quorate/backup/source';
import { openFile } from '@quorate/protocol/runtime';
import type { EtcdSummary } from '@quorate/server';
import { restore } from '@quorate/server/restore';
import { NodeFileSystem } from '@quorate/storage/node';
import { CliError } from '../cli-error.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import { counted, formatBytes } from '../format/units.ts';
import { checkLaterWrites } from './later-writes.ts';
import type { NewMember } from './new-members.ts';
import { RemainingTimes } from './remaining-times.ts';
import { hasCode, type ClusterReader } from './cluster-reader.ts';

type Copy = {
  readonly source: ClusterReader;
  /** The member of the source that gives the snapshot. */
  readonly endpoint: string;
  readonly members: readonly NewMember[];
  readonly line: ProgressLine;
};

/** Fills a directory with the source's snapshot and a data directory for each member. Rejects if the hashes differ. */
export async function copyData(
  copy: Copy,
  directory: string,
  overwritable?: readonly string[],
): Promise<{ snapshot: EtcdSummary; findings: readonly Finding[] }> {
  const file = join(directory, 'etcd.snapshot');
  await download(copy, file);
  let first: { snapshot: EtcdSummary; hash: Finding } | undefined;
  const times = new RemainingTimes(copy.source);
  for (const member of copy.members) {
    const snapshot = await createMember(copy, { file, times }, member, directory);
    first ??= { snapshot, hash: await checkHash(copy, snapshot) };
  }
  if (first === undefined) throw new TypeError('the new cluster has no members');
  const { snapshot, hash } = first;
  const later = await checkLaterWrites(copy.source, snapshot.revision, 'warning', overwritable);
  return { snapshot, findings: [...describe(snapshot), hash, later] };
}

function describe(snapshot: EtcdSummary): readonly Finding[] {
  const check = new Check('snapshot');
  const { revision, keys, leases, users, roles, isAuthEnabled } = snapshot;
  const logins = `${counted(users, 'user')}, ${counted(roles, 'role')}; authentication is ${isAuthEnabled ? 'on' : 'off'}`;
  // The other warnings assume the default limits. `checkSizes` knows those of the new members.
  const warnings = fileWarnings(snapshot);
  return [
    check.ok(`revision ${revision}, ${counted(keys, 'key')}, ${counted(leases, 'lease')}, ${logins}`),
    ...warnings.map((text) => check.found('warning', text, 'Fix this before you switch.')),
  ];
}

async function download({ source, endpoint, line }: Copy, path: string): Promise<void> {
  await using file = await openFile(path, 'wx', 0o600);
  await source.read(async (client, call) => {
    let received = 0;
    for await (const { bytes, remainingBytes } of client.snapshot({ ...call, endpoint })) {
      await file.appendFile(bytes);
      received += bytes.length;
      line.update(received / (received + remainingBytes), `saving the snapshot, ${formatBytes(received)}`);
    }
  });
  await file.sync();
}

async function createMember(
  { line }: Copy,
  { file, times }: { readonly file: string; readonly times: RemainingTimes },
  { configuration }: NewMember,
  directory: string,
): Promise<EtcdSummary> {
  const warn = (message: unknown): void => process.emitWarning(String(message), 'QuorateWarning');
  const progress = (portion: number): void =>
    line.update(portion, `creating the data directory of ${configuration.name}`);
  await using source = await openSource({ fileSystem: new NodeFileSystem(), path: file }, { progress, warn });
  const dataDir = join(directory, basename(configuration.dataDir));
  const { etcd } = await restore(
    await times.appliedTo(source),
    { ...configuration, dataDir },
    { bumpRevision: 0, warn },
  );
  if (etcd === undefined) throw new CliError("the source has sent a snapshot that is not in etcd's format");
  return etcd;
}

async function checkHash({ source, endpoint, line }: Copy, snapshot: EtcdSummary): Promise<Finding> {
  const check = new Check('HashKV');
  const { revision, compactedRevision, hashKv } = snapshot;
  line.update(1, 'waiting for the hash of the source');
  // Some versions of etcd refuse the revision of their compaction by its number, even if it is the current one.
  const asked = revision === compactedRevision ? 0 : revision;
  const theirs = await source.read((client, call) =>
    client.hashKv(endpoint, asked, call).catch((error: unknown) => {
      if (hasCode(error, 'compacted')) return null;
      throw error;
    }),
  );
  if (theirs?.compactedRevision !== compactedRevision || (asked === 0 && theirs.revision !== revision)) {
    const advice = 'Stop the programs that write or compact, and migrate again.';
    return check.found('warning', 'not compared: the source has changed since the snapshot', advice);
  }
  if (theirs.hash === hashKv) return check.ok(`${hashKv} in the snapshot and at the source`);
  throw new CliError(
    `HashKV at revision ${revision} is ${hashKv} in the snapshot, but ${theirs.hash} at ${endpoint}`,
    {
      hint: 'Nothing was created. Compare the members of etcd with "etcdctl endpoint hashkv --cluster".',
    },
  );
}
