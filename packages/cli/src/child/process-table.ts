import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';

/** A process that has not ended. The system reuses ids, so only `id` and `startMs` together identify it. */
export type ProcessRow = {
  readonly id: number;
  readonly parentId: number;
  /** When it started, on the clock of `ProcessTable.nowMs`. */
  readonly startMs: number;
  /** Whether it has a handler for SIGINT. Undefined if the system does not tell. */
  readonly handlesInterrupt?: boolean;
};

/** The processes of this machine or container. */
export interface ProcessTable {
  /** Lists the processes that have not ended. Rejects if the system does not show them. */
  list(): Promise<readonly ProcessRow[]>;
  /** Whether the process may have inherited its environment from this one, and has `text` in it. */
  hasInherited(id: number, text: string): Promise<boolean>;
  nowMs(): number;
  /** Does nothing if the process has ended, or belongs to another user. */
  signal(id: number, signal: NodeJS.Signals): void;
}

/** The unit of the times in `/proc/ID/stat`. */
const tickMs = 10;
const psMaxBytes = 64 * 1024 * 1024;
const psTimeoutMs = 10_000;

/** Reads `/proc` on Linux, so that a container needs no `ps`. */
export const procTable: ProcessTable = {
  async list() {
    // The ids of another namespace would name the wrong processes here.
    if (readlinkSync('/proc/self') !== `${process.pid}`)
      throw new Error('/proc belongs to another PID namespace');
    return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? readStat(name) : []));
  },
  async hasInherited(id, text) {
    const read = (path: string): Promise<string> => readFile(`/proc/${path}`, 'latin1').catch(emptyIfHidden);
    if (!(await read(`${id}/environ`)).includes(text)) return false;
    // systemd can be told to copy an environment to its services, but each of them has its own control group.
    return (await read(`${id}/cgroup`)) === (await read('self/cgroup'));
  },
  nowMs: () => Number.parseFloat(readFileSync('/proc/uptime', 'latin1')) * 1000,
  signal,
};

/** Asks `ps`, on macOS and the BSDs. */
export const psTable: ProcessTable = {
  async list() {
    const text = await ps('-A', ...['pid=', 'ppid=', 'stat=', 'lstart='].flatMap((name) => ['-o', name]));
    return text.split('\n').flatMap((line) => {
      const [, id, parentId, state = 'Z', start] = /^\s*(\d+)\s+(\d+)\s+(\S+)\s+(.+)$/.exec(line) ?? [];
      if (state.startsWith('Z')) return [];
      return { id: Number(id), parentId: Number(parentId), startMs: Date.parse(`${start} UTC`) };
    });
  },
  async hasInherited(id, text) {
    // Other systems give these flags another meaning.
    if (!/^darwin$|bsd$/.test(process.platform)) return false;
    const withEnvironment = process.platform === 'darwin' ? '-E' : '-e';
    // `ps` fails if the process has ended.
    const show = (...flags: string[]): Promise<string> =>
      ps(...flags, '-ww', '-o', 'command=', '-p', `${id}`).catch(() => '');
    // The environment is printed after the arguments, and those prove nothing.
    return (await show(withEnvironment)).includes(text) && !(await show()).includes(text);
  },
  nowMs: () => Date.now(),
  signal,
};

/** The table of this system. Null on Windows, which keeps the id of a parent after another process has taken it. */
export function systemProcessTable(): ProcessTable | null {
  if (process.platform === 'win32') return null;
  return process.platform === 'linux' ? procTable : psTable;
}

function readStat(name: string): ProcessRow | [] {
  let text: string;
  try {
    text = readFileSync(`/proc/${name}/stat`, 'latin1');
  } catch (error) {
    text = emptyIfHidden(error);
  }
  if (text === '') return [];
  // The name of the program comes before these fields, and may contain spaces and parentheses. See proc_pid_stat(5).
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, parentId, threads, start] = [fields[0], fields[1], fields[17], fields[19]];
  // A process whose first thread has ended looks like a zombie while its other threads run.
  if ((state === 'Z' || state === 'X') && Number(threads) <= 1) return [];
  // This field has a bit for each signal with a handler, and the second is for SIGINT.
  const handlesInterrupt = (Number(fields[31]) & 2) !== 0;
  return { id: Number(name), parentId: Number(parentId), startMs: Number(start) * tickMs, handlesInterrupt };
}

async function ps(...args: string[]): Promise<string> {
  const options = { env: { LC_ALL: 'C', TZ: 'UTC' }, maxBuffer: psMaxBytes, timeout: psTimeoutMs };
  return (await promisify(execFile)('/bin/ps', args, options)).stdout;
}

function signal(id: number, name: NodeJS.Signals): void {
  try {
    process.kill(id, name);
  } catch (error) {
    if (!isHidden(error)) throw error;
  }
}

function emptyIfHidden(error: unknown): string {
  if (!isHidden(error)) throw error;
  return '';
}

/** Whether the error says that the process has ended, or belongs to another user. */
function isHidden(error: unknown): boolean {
  return ['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '');
}
