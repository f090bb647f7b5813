import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export type RedisServer = { readonly socket: string; stop(): Promise<void> };

/** The name of Redis' or Valkey's server, if one is installed. */
export function findRedis(): string | undefined {
  return ['redis-server', 'valkey-server'].find((name) => spawnSync(name, ['--version']).status === 0);
}

/** Starts a server that saves nothing and listens only on a Unix socket of its own. */
export async function startRedis(program: string): Promise<RedisServer> {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-redis-'));
  const socket = join(dir, 'socket');
  const server = spawn(program, ['--port', '0', '--unixsocket', socket, '--dir', dir, '--save', ''], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const kill = (): void => void server.kill('SIGKILL');
  process.once('exit', kill);
  const exited = once(server, 'exit');
  let log = '';
  await new Promise<void>((resolve, reject) => {
    server.stdout.setEncoding('utf8').on('data', (text: string) => {
      log += text;
      if (/ready to accept connections/i.test(log)) resolve();
    });
    exited.then(() => reject(new Error(`${program} has ended:\n${log}`)), reject);
  });
  return {
    socket,
    stop: async () => {
      process.off('exit', kill);
      kill();
      await exited;
      await rm(dir, { recursive: true });
    },
  };
}
