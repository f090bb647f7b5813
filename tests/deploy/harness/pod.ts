import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { commandFile, endWithTests } from '../../system/harness/command.ts';
import { type ContainerResource, environmentOf, type PodResource } from './pod-resource.ts';

const repository = join(import.meta.dirname, '../../..');
const node = join('/quorate', process.execPath.slice(repository.length));
/** A container keeps no compiled code, so the sources start slowly. A suite has a build, as the image does. */
const entrypoint = [node, '--conditions=quorate-source', join('/quorate', relative(repository, commandFile))];

/** A directory or file of this machine that the container sees at a path. */
export type Mount = { readonly from: string; readonly to: string };

export type PodOptions = {
  readonly resource: PodResource;
  readonly namespace: string;
  readonly address: string;
  readonly logFile: string;
  readonly mounts: readonly Mount[];
  /** The variables that Kubernetes adds. */
  readonly environment: Readonly<Record<string, string>>;
};

/**
 * Prepares a container as its pod asks for it, and then runs the rest of the arguments: with a read-only root, in which
 * only the mounts can be written, and as a user without rights. `$1` is the root, `$2` the user, and `$3` the group.
 * The lines of `$4` are mounts.
 */
const containerScript = `
set -e
root=$1 user=$2 group=$3 mounts=$4
shift 4
mount --make-rprivate /
mount -t tmpfs none "$root"
for each in /usr /bin /sbin /lib /lib64 /dev /proc /etc; do
  if [ -L "$each" ]; then cp -P "$each" "$root$each"
  elif [ -d "$each" ]; then mkdir "$root$each"; mount --rbind "$each" "$root$each"; fi
done
mkdir "$root/tmp" "$root/image"
echo '#!/bin/sh
exec ${entrypoint.join(' ')} "$@"' > "$root/image/quorate"
chmod 755 "$root/image/quorate"
echo "$mounts" | while IFS=' ' read -r from to; do
  if [ -d "$from" ]; then mkdir -p "$root$to"; fi
  mount --bind "$from" "$root$to"
done
mount -o remount,ro,bind "$root/quorate"
mount -o remount,ro "$root"
exec chroot "$root" setpriv --reuid="$user" --regid="$group" --clear-groups --no-new-privs --bounding-set=-all "$@"
`;

/** The process of a pod's only container. It is started again whenever it ends, until `stop`. */
export class Pod {
  readonly options: PodOptions;
  readonly container: ContainerResource;
  #child: ChildProcess | null = null;
  #hook: ChildProcess | null = null;
  #isStopping = false;
  #ended: Promise<void> = Promise.resolve();
  /** How often the container has ended by itself. */
  restarts = 0;

  constructor(options: PodOptions) {
    const [container] = options.resource.spec.containers;
    assert(container !== undefined);
    this.options = options;
    this.container = container;
  }

  get name(): string {
    return this.options.resource.metadata.name;
  }

  /** The node has only the image `quorate`. A container with another one never starts. */
  start(): void {
    if (this.container.image !== 'quorate') return;
    this.#isStopping = false;
    this.#ended = this.#run();
  }

  /** Runs a shell script that must succeed, with the mounts and variables of the container. */
  async exec(script: string): Promise<void> {
    const [code] = await once(this.#shell(script), 'exit');
    assert.equal(code, 0, readFileSync(this.options.logFile, 'utf8').slice(-2_000));
  }

  /** The words that run a program with the mounts and variables of the container. The program follows them. */
  get commandPrefix(): readonly string[] {
    const { resource, namespace, mounts, environment } = this.options;
    const { runAsUser, runAsGroup } = resource.spec.securityContext;
    const variables = {
      ...{ PATH: `/image:${dirname(node)}:${process.env['PATH']}`, HOME: '/' },
      ...imageEnvironment(),
      ...environment,
      ...environmentOf(resource, this.container),
    };
    return [
      ...['env', '-i', ...Object.entries(variables).map(([name, value]) => `${name}=${value}`)],
      ...['ip', 'netns', 'exec', namespace, 'unshare', '--mount', 'sh', '-c', containerScript, 'sh'],
      ...['/mnt', String(runAsUser), String(runAsGroup)],
      [{ from: repository, to: '/quorate' }, ...mounts].map(({ from, to }) => `${from} ${to}`).join('\n'),
    ];
  }

  /** Runs the hook `preStop` of a running container. Like a kubelet, it goes on if that fails. */
  async runPreStop(): Promise<void> {
    const command = this.container.lifecycle?.preStop.exec.command;
    if (command === undefined || this.#child === null || this.#isStopping) return;
    assert.deepEqual(command.slice(0, 2), ['sh', '-c']);
    this.#hook = this.#shell(command[2]);
    await once(this.#hook, 'exit');
    this.#hook = null;
  }

  /** Kills the container, which is started again. */
  kill(): void {
    this.#child?.kill('SIGKILL');
    if (this.#hook?.pid !== undefined) process.kill(-this.#hook.pid, 'SIGKILL');
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. Resolves when the container has ended. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#child?.kill('SIGTERM');
    const { terminationGracePeriodSeconds } = this.options.resource.spec;
    const timer = setTimeout(() => this.kill(), terminationGracePeriodSeconds * 1_000);
    await this.#ended;
    clearTimeout(timer);
  }

  /** Ends the container at once, and for good. */
  async destroy(): Promise<void> {
    this.#isStopping = true;
    this.kill();
    await this.#ended;
  }

  /** Asks the readiness probe. */
  async isReady(): Promise<boolean> {
    const { httpGet, timeoutSeconds } = this.container.readinessProbe;
    const port =
      this.container.ports?.find(({ name }) => name === httpGet.port)?.containerPort ?? httpGet.port;
    try {
      const response = await fetch(`http://${this.options.address}:${port}${httpGet.path}`, {
        signal: AbortSignal.timeout(timeoutSeconds * 1_000),
      });
      await response.text();
      return response.ok;
    } catch {
      return false; // It does not listen, or is busy: the probe has failed.
    }
  }

  async #run(): Promise<void> {
    while (!this.#isStopping) {
      const { command = entrypoint, args = [] } = this.container;
      const child = this.#spawn([...command, ...args]);
      this.#child = child;
      await new Promise((resolve) => {
        child.once('exit', resolve);
      });
      this.restarts += 1;
    }
  }

  #shell(script: string): ChildProcess {
    return this.#spawn(['sh', '-c', script], true);
  }

  #spawn(command: readonly string[], detached = false): ChildProcess {
    const output = openSync(this.options.logFile, 'a');
    const [program, ...args] = [...this.commandPrefix, ...command];
    const child = spawn(program, args, { detached, stdio: ['ignore', output, output] });
    closeSync(output);
    endWithTests(child);
    return child;
  }
}

/** The variables that the image sets. */
function imageEnvironment(): Readonly<Record<string, string>> {
  const dockerfile = readFileSync(join(repository, 'Dockerfile'), 'utf8').replaceAll('\\\n', ' ');
  const pairs = dockerfile.matchAll(/^ENV (.*)$/gm).flatMap(([, line = '']) => line.trim().split(/\s+/));
  return Object.fromEntries(pairs.map((pair) => pair.split('=', 2)));
}
