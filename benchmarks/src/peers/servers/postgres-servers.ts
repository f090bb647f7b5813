import { execFile, execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFile, chown, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '@quorate/bench';
import type { Run } from '../../comparison/deployment.ts';
import { createTable } from '../clients/postgres-client.ts';
import type { Contender, Members } from './contender.ts';
import { ServerGroup, versionOf } from './server-group.ts';

const hint = `Install it with "apt install postgresql" and add /usr/lib/postgresql/VERSION/bin to the PATH, or with "micromamba create -p DIR -c conda-forge postgresql" and add DIR/bin. Or leave it out of --peers.`;

const configuration = (standbys: number): string => `
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
fsync = on
synchronous_commit = on
synchronous_standby_names = '${standbys === 0 ? '' : 'ANY 1 (*)'}'
max_wal_size = 4GB
wal_keep_size = 256MB
`;

/** A primary. The other members are standbys, of which any one completes a commit. Throws if a program is missing. */
export function preparePostgres(run: Run): Contender {
  const [version] = ['postgres', 'initdb', 'pg_basebackup'].map((program) => versionOf(program, hint));
  return { name: `PostgreSQL ${version}`, start: (stack) => start(run, stack) };
}

/** PostgreSQL refuses to run as root, so root runs it as `nobody`. */
function unprivilegedUser(): { readonly uid: number; readonly gid: number } | null {
  if (process.getuid?.() !== 0) return null;
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}

async function start({ signal, settings }: Run, stack: AsyncDisposableStack): Promise<Members> {
  // Another user could not enter the directory of the run.
  const { path } = stack.use(await mkdtempDisposable(join(tmpdir(), 'quorate-bench-postgres-')));
  // A superuser can run programs, so other users of this machine must not be able to log in.
  const password = randomUUID();
  await writeFile(join(path, 'password'), password, { mode: 0o600 });
  const user = unprivilegedUser();
  if (user !== null) for (const file of [path, join(path, 'password')]) await chown(file, user.uid, user.gid);
  const options = {
    ...user,
    cwd: path,
    env: { PATH: process.env['PATH'], LC_ALL: 'C', PGPASSWORD: password },
  };
  // An interrupt waits for these short programs, so that none writes while the directory is removed.
  const execute = (file: string, ...args: string[]): Promise<unknown> =>
    promisify(execFile)(file, args, options);
  const group = stack.use(new ServerGroup(path, signal, 'SIGQUIT'));
  const [primary = 0, ...standbys] = await freePorts(settings.members);
  const launch = (port: number): void =>
    group.launch('postgres', ['-D', `m${port}`, '-p', String(port)], options);

  await execute(
    'initdb',
    '-D',
    `m${primary}`,
    '-U',
    'bench',
    '--auth=scram-sha-256',
    '--pwfile=password',
    '--no-sync',
  );
  await appendFile(join(path, `m${primary}`, 'postgresql.conf'), configuration(standbys.length));
  launch(primary);
  for (const port of standbys) {
    const source = ['-h', '127.0.0.1', '-p', String(primary), '-U', 'bench'];
    await group.retry(() =>
      execute(
        'pg_basebackup',
        ...source,
        '-D',
        `m${port}`,
        '--write-recovery-conf',
        '--checkpoint=fast',
        '--no-sync',
      ),
    );
    launch(port);
  }
  const target = { kind: 'postgres', port: primary, password } as const;
  await group.retry(() => createTable(target, standbys.length));
  // Otherwise the kernel would write the new files during another system's turn.
  await execute('sync', '--file-system', path);
  return group.asMembers(target);
}
