/** Runs programs that must reach nothing, such as tracers, which ask cloud metadata addresses by default. */
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { type CommandResult, succeed } from './command.ts';

/** Inside the namespace, a server at this URL accepts and records every request. */
export const collectorUrl = 'http://127.0.0.1:4318';

export type IsolatedResult = CommandResult & {
  /** The path and the body of each request to the collector. */
  readonly collected: readonly string[];
};

const collectorScript = join(import.meta.dirname, '../../..', 'tests/system/harness/loopback-collector.ts');
const path = [dirname(process.execPath), '/usr/sbin', '/usr/bin', '/sbin', '/bin'].join(':');
/** The namespace of processes ends with its first one, so that an interrupted test leaves no program behind. */
const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
const unshareArguments = [...namespaces, 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];

/** A value for `skip`: false if this process can make a network namespace, else a reason. */
export function missingLoopbackOnly(): string | false {
  const { status } = spawnSync('unshare', [...unshareArguments, 'true'], { env: { PATH: path } });
  return status === 0
    ? false
    : 'only root on Linux can make a network namespace, with the commands unshare and ip (Debian package iproute2)';
}

/**
 * Runs a command in a new network namespace that has only a loopback interface. The command inherits no variable, so no setting
 * of the developer can name another endpoint. Rejects if the namespace cannot be made; a failure of the command is a result.
 */
export async function runWithLoopbackOnly(
  command: readonly string[],
  directory: string,
  environment: Readonly<Record<string, string>>,
): Promise<IsolatedResult> {
  const args = [`PATH=${path}`, 'unshare', ...unshareArguments, process.execPath, collectorScript];
  const stdin = JSON.stringify({ command, directory, environment });
  const { stdout } = await succeed('env', ['-i', ...args], { stdin, timeoutMs: 600_000 });
  return JSON.parse(stdout) as IsolatedResult;
}
