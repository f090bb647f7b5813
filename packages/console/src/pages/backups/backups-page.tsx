import type { BackupMoment, BackupState } from '@quorate/admin/findings';
import { type BackupSize, readClusterReport } from '../../api/cluster-report.ts';
import { usePolled } from '../../api/use-polled.ts';
import { Advice } from '../../components/advice.tsx';
import { CommandBlock } from '../../components/command-block.tsx';
import { Notice } from '../../components/notice.tsx';
import { shellCommand } from '../../components/shell-command.ts';
import { Table } from '../../components/table.tsx';
import { formatBytes, formatCount, formatSpan } from '../../components/units.ts';
import { findingsOf } from '../cluster/findings.ts';
import { remarksOn } from '../cluster/health.ts';
import { leaderOf } from '../cluster/quorum.ts';
import type { PageProps } from '../page.ts';
import { coverageOf } from './coverage.ts';

const intervalMs = 2_000;

/** The state of the continuous backup, and the commands that use it. */
export function BackupsPage({ api }: PageProps) {
  const { value: report, error } = usePolled(
    async (signal) => readClusterReport(api, { samples: 0, with_backup_size: true }, signal),
    intervalMs,
  );
  const states = (report?.members ?? []).flatMap(({ state }) => state ?? []);
  const leader = report && leaderOf(report);
  // A deposed leader may still think that it is the writer.
  const state = [leader?.state, ...states].find((each) => each?.backup);
  const backup = state?.backup ?? undefined;
  const isWriter = state === leader?.state && backup?.isWriter === true;
  // The reporter measures its own bucket, which differs from the writer's if their options do.
  const measured = report?.members.find(({ id }) => id === report.reporter)?.state?.backup;
  const size = measured?.url === backup?.url ? report?.backupSize : undefined;
  return (
    <div class="backups">
      <Notice title="Cannot read the state of the backup" error={error} />
      {backup !== undefined && !leader?.state && (
        <Notice title="No backup is written now" error={new Error('No leader answers.')} />
      )}
      {report &&
        remarksOn(report, findingsOf(report, Date.now())).map(
          ({ check, member, severity, text, advice }) =>
            check === 'backup' && (
              <div key={text} class="notice" role="alert">
                <strong>
                  {severity === 'failure' ? 'Failure' : 'Warning'}
                  {member && ` (${member})`}: {text}
                </strong>
                <p>
                  <Advice text={advice ?? ''} />
                </p>
              </div>
            ),
        )}
      {backup !== undefined && (
        <Backup
          backup={backup}
          size={size}
          coverage={
            error === null
              ? coverageOf({ ...backup, isWriter }, state?.revision ?? 0)
              : 'Unknown: no report arrives.'
          }
        />
      )}
      {backup === undefined && report !== null && <NoBackup />}
    </div>
  );
}

type BackupProps = {
  readonly backup: BackupState;
  readonly size: BackupSize | undefined;
  readonly coverage: string;
};

function Backup({ backup, size, coverage }: BackupProps) {
  const { url, keyId, retentionMs, oldest, newest } = backup;
  const key = keyId === null ? [] : ['--backup-key-file', 'KEY_FILE'];
  const facts = [
    ['Target', url],
    ['Can be restored from', momentText(oldest)],
    ['Can be restored up to', momentText(newest)],
    ['Age', coverage],
    ['Size', sizeText(size)],
    ['Kept for', formatSpan(retentionMs)],
    ['Encryption', keyId === null ? 'none' : `with the key ${keyId}`],
  ] as const;
  const restore = ['--at', '10m ago', '--name', 'NAME', '--data-dir', 'NEW_DIRECTORY'];
  return (
    <>
      <Table
        caption="Continuous backup"
        columns={[
          { title: 'Continuous backup', cell: ([name]) => name },
          { title: 'State', cell: ([, text]) => text },
        ]}
        rows={facts}
        keyOf={([name]) => name}
      />
      <h2>Undo a mistake</h2>
      <p>This puts one prefix back in the running cluster. It shows the changes and asks first.</p>
      <CommandBlock
        title="Undo"
        command={shellCommand([
          'quorate',
          'undo',
          '--prefix',
          'PREFIX',
          '--to',
          '10m ago',
          '--backup-url',
          url,
          ...key,
        ])}
      />
      <h2>Restore the cluster</h2>
      <p>
        This makes a new cluster. Stop the old members first. For several members, add{' '}
        <code>--initial-cluster</code>, and restore the others to the exact moment that the first restore
        prints. A bucket also needs the members' S3 options.
      </p>
      <CommandBlock title="See all moments" command={shellCommand(['quorate', 'backup', 'list', url])} />
      <CommandBlock title="Verify" command={shellCommand(['quorate', 'backup', 'verify', url, ...key])} />
      <CommandBlock
        title="Restore"
        command={shellCommand(['quorate', 'backup', 'restore', url, ...key, ...restore])}
      />
    </>
  );
}

function NoBackup() {
  return (
    <>
      <h2>The continuous backup is off</h2>
      <p>
        With it, the leader uploads the changes every few seconds, and any moment of the last seven days can
        be restored. Restart the members one by one, each with the same folder or{' '}
        <code>s3://BUCKET/PREFIX</code> and the same key. Keep a copy of the key elsewhere: nothing can be
        restored without it.
      </p>
      <CommandBlock title="Make a key" command="openssl rand -hex 32 > backup.key" />
      <CommandBlock
        title="Add to each member's options"
        command="--backup-url file:///mnt/backups/quorate --backup-key-file backup.key"
      />
      <p>
        An embedded store takes <code>backupUrl</code> and <code>settings['backup-key-file']</code> in{' '}
        <code>openMember</code>.
      </p>
      <h2>Without it</h2>
      <CommandBlock title="Save a snapshot" command="quorate snapshot save backup.snapshot" />
      <CommandBlock
        title="Undo from the cluster's history"
        command="quorate undo --prefix PREFIX --to '10m ago'"
      />
    </>
  );
}

function momentText(moment: BackupMoment | null): string {
  if (moment === null) return 'no moment is known';
  return `${utc(moment.timeMs)}, revision ${formatCount(moment.revision)}`;
}

function sizeText(size: BackupSize | undefined): string {
  if (size === undefined) return 'not reported; "See all moments" below prints it';
  const { sizeBytes, measuredMs, isPartial, problem } = size;
  if (measuredMs === 0) return problem === null ? 'measuring…' : `unknown: ${problem}`;
  const failure = problem === null ? '' : `; a later attempt failed: ${problem}`;
  return `${isPartial ? 'at least ' : ''}${formatBytes(sizeBytes)}, measured at ${utc(measuredMs)}${failure}`;
}

function utc(timeMs: number): string {
  return `${new Date(timeMs).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
}
