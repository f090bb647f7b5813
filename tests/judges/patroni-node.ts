import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { chown, mkdir, open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type CommandResult,
  endWithTests,
  killChild,
  runCommand,
  succeed,
} from '../system/harness/command.ts';

const postgresVersions = '/usr/lib/postgresql';

/** Where Debian has the programs of PostgreSQL. Null if it is not installed. */
export function findPostgres(): string | null {
  try {
    const [newest] = readdirSync(postgresVersions).toSorted((a, b) => Number(b) - Number(a));
    return newest === undefined ? null : join(postgresVersions, newest, 'bin');
  } catch {
    return null;
  }
}

export type PatroniOptions = {
  readonly name: string;
  /** A directory for the files of all nodes. */
  readonly directory: string;
  readonly programs: string;
  /** The members of the cluster that elects the primary, each as `host:port`. Without them, call `configureStore`. */
  readonly endpoints?: readonly string[];
  readonly restPort: number;
  readonly postgresPort: number;
  /** The primary waits for an absent store for minutes, and is replaced only after an hour. */
  readonly isPatient?: boolean;
  /** Replaces settings of the dynamic configuration, such as `ttl`. */
  readonly dynamic?: Readonly<Record<string, unknown>>;
};

/** What Patroni tells of a node. */
export type PatroniMember = { readonly name: string; readonly role: string; readonly state: string };

/** PostgreSQL refuses to run as root, so root starts everything as its user. */
const postgresUser = process.getuid?.() === 0 ? idsOf('postgres') : null;
const asPostgres =
  postgresUser === null
    ? []
    : ['setpriv', '--reuid=postgres', '--regid=postgres', '--init-groups', '--inh-caps=-all'];

const password = 'secret';

/** A PostgreSQL server under the care of Patroni. */
export class PatroniNode {
  readonly name: string;
  readonly #options: PatroniOptions;
  readonly #home: string;
  #process: ChildProcess | null = null;

  private constructor(options: PatroniOptions) {
    this.name = options.name;
    this.#options = options;
    this.#home = join(options.directory, options.name);
  }

  static async create(options: PatroniOptions): Promise<PatroniNode> {
    const node = new PatroniNode(options);
    await mkdir(node.#configurationDirectory, { recursive: true });
    await writeFile(join(node.#configurationDirectory, 'node.yml'), JSON.stringify(node.#configuration()));
    await giveToPostgres([options.directory, node.#home]);
    return node;
  }

  /** Adds these settings in YAML to the node's own, from the next start on. */
  async configureStore(settings: string): Promise<void> {
    await writeFile(join(this.#configurationDirectory, 'store.yml'), settings);
  }

  async start(): Promise<void> {
    const output = await open(this.#logFile, 'a');
    const [file, ...args] = [...asPostgres, 'patroni', this.#configurationDirectory];
    // With a group of its own, PostgreSQL can be killed together with Patroni.
    this.#process = spawn(file, args, { stdio: ['ignore', output.fd, output.fd], detached: true });
    endWithTests(this.#process);
    await output.close();
  }

  /** Kills Patroni and PostgreSQL, as a failure of the host does. */
  async kill(): Promise<void> {
    if (this.#process === null) return;
    await killChild(this.#process);
    const { stdout } = await runCommand('pgrep', ['--full', join(this.#home, 'data')]);
    for (const pid of stdout.split('\n').filter((line) => line !== '')) killIfThere(Number(pid));
  }

  /** Stops Patroni as a service manager does. It stops PostgreSQL too, unless it is paused. */
  async stop(): Promise<void> {
    const running = this.#process ?? assert.fail(`${this.name} was never started`);
    const ended = once(running, 'exit');
    assert(running.kill('SIGTERM'), `${this.name} had ended`);
    await ended;
  }

  /** What this node knows of all nodes. */
  async members(): Promise<readonly PatroniMember[]> {
    const response = await fetch(`http://127.0.0.1:${this.#options.restPort}/cluster`);
    const { members } = (await response.json()) as { members?: readonly PatroniMember[] };
    assert.ok(members !== undefined, 'there are no members yet');
    return members;
  }

  /** Turns the maintenance mode of all nodes on or off, and waits until they have followed. */
  async pause(isPaused: boolean): Promise<void> {
    await this.control(isPaused ? 'pause' : 'resume', '--wait');
  }

  /** Runs `patronictl`, and returns what it prints. */
  async control(...args: readonly string[]): Promise<string> {
    return (await succeed('patronictl', ['--config-file', this.#configurationDirectory, ...args])).stdout;
  }

  /** When PostgreSQL started, if it is a primary that accepts connections. Otherwise null. */
  async primarySince(): Promise<string | null> {
    const { stdout } = await this.#psql('SELECT pg_postmaster_start_time() WHERE NOT pg_is_in_recovery()');
    return stdout.trim() || null;
  }

  /** Runs a statement, and returns what it prints. Rejects if it fails. */
  async query(statement: string): Promise<string> {
    const { code, stdout, stderr } = await this.#psql(statement);
    if (code !== 0) assert.fail(`${stderr}${await this.lastOutput()}`);
    return stdout.trim();
  }

  /** The end of the log, for error messages. */
  async lastOutput(): Promise<string> {
    // An absent store fills the log with retries, which would hide the cause.
    const retries = /^.*(?:NewConnectionError|Reconnection allowed).*\n/gm;
    const log = (await readFile(this.#logFile, 'utf8')).replace(retries, '').slice(-6_000);
    return `The log of Patroni on ${this.name} ends with:\n${log}`;
  }

  async #psql(statement: string): Promise<CommandResult> {
    const { programs, postgresPort } = this.#options;
    const url = `postgresql://postgres:${password}@127.0.0.1:${postgresPort}/postgres?connect_timeout=5`;
    const args = ['--no-psqlrc', '--tuples-only', '--no-align', '--command', statement, url];
    return runCommand(join(programs, 'psql'), args);
  }

  /** Patroni merges the files of a directory in the order of their names. */
  get #configurationDirectory(): string {
    return join(this.#home, 'configuration');
  }

  get #logFile(): string {
    return join(this.#home, 'patroni.log');
  }

  /** YAML, as Patroni reads it, includes JSON. The short times are the shortest that it allows. */
  #configuration(): object {
    const { name, endpoints, restPort, postgresPort, programs, dynamic } = this.#options;
    const times = this.#options.isPatient ? { ttl: 3600, retry_timeout: 600 } : { ttl: 20, retry_timeout: 3 };
    const rest = `127.0.0.1:${restPort}`;
    const postgres = `127.0.0.1:${postgresPort}`;
    return {
      scope: 'judge',
      name,
      restapi: { listen: rest, connect_address: rest },
      etcd3: { hosts: endpoints },
      // A watchdog device would reset the machine when a test kills Patroni.
      watchdog: { mode: 'off' },
      bootstrap: {
        dcs: { ...times, loop_wait: 1, postgresql: { use_pg_rewind: true }, ...dynamic },
        initdb: [{ encoding: 'UTF8' }, 'data-checksums'],
        pg_hba: ['host all all 127.0.0.1/32 md5', 'host replication all 127.0.0.1/32 md5'],
      },
      postgresql: {
        listen: postgres,
        connect_address: postgres,
        data_dir: join(this.#home, 'data'),
        bin_dir: programs,
        pgpass: join(this.#home, 'pgpass'),
        authentication: {
          superuser: { username: 'postgres', password },
          replication: { username: 'replicator', password },
        },
        parameters: { unix_socket_directories: this.#home },
      },
    };
  }
}

/** Makes the user who runs Patroni the owner of these files. */
export async function giveToPostgres(paths: readonly string[]): Promise<void> {
  if (postgresUser === null) return;
  for (const path of paths) await chown(path, postgresUser.user, postgresUser.group);
}

function idsOf(user: string): { readonly user: number; readonly group: number } | null {
  const [id, group] = ['-u', '-g'].map((flag) =>
    Number(spawnSync('id', [flag, user], { encoding: 'utf8' }).stdout),
  );
  return id === undefined || group === undefined || id === 0 ? null : { user: id, group };
}

function killIfThere(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has ended in the meantime.
  }
}
