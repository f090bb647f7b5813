import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from './cluster-error.ts';

/**
 * Delays each flush of the `.wal` files under a directory by attaching strace to a process. It serves for etcd, into which
 * no module can be loaded. Resolves to a function that ends the delay. Rejects with a ClusterError if strace is missing or
 * may not attach.
 */
export async function traceFlushes(
  pid: number,
  directory: string,
  delayMs: number,
): Promise<() => Promise<void>> {
  const files = (await readdir(directory, { recursive: true })).filter((file) => file.endsWith('.wal'));
  const args = [
    ...['-f', '-p', String(pid), '-o', '/dev/null'],
    ...files.flatMap((file) => ['-P', join(directory, file)]),
    ...['-e', 'trace=fsync,fdatasync', '-e', `inject=fsync,fdatasync:delay_enter=${delayMs}ms`],
  ];
  const tracer = spawn('strace', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const attached = Promise.withResolvers<null>();
  let output = '';
  tracer.stderr.setEncoding('utf8').on('data', (text: string) => {
    output = (output + text).slice(-1_000);
    if (output.includes(' attached')) attached.resolve(null);
  });
  const ended = once(tracer, 'close').then(() => output.trim(), String);
  const failure = await Promise.race([attached.promise, ended]);
  if (failure !== null) {
    throw new ClusterError(
      `a fault of etcd's disk needs Linux, strace and the right to trace a process: ${failure}\nProvide them, or remove etcd from --compare.`,
    );
  }
  return async () => {
    tracer.kill('SIGTERM');
    await ended;
  };
}
