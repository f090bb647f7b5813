import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RunningCommand } from '../../compatibility/harness/running-command.ts';

export type BalancerProgram = 'haproxy' | 'nginx' | 'caddy';

type Launch = { readonly content: string; readonly args: readonly string[] };

/** Starts a load balancer as one process that writes only to `directory`, and listens only where `configuration` says. */
export async function startBalancer(
  program: BalancerProgram,
  configuration: string,
  directory: string,
): Promise<RunningCommand> {
  const file = join(directory, 'configuration');
  const { content, args } = launchOf(program, configuration, directory);
  await mkdir(directory, { recursive: true });
  await writeFile(file, content);
  return new RunningCommand(program, [...args, file], {
    XDG_CONFIG_HOME: directory,
    XDG_DATA_HOME: directory,
  });
}

function launchOf(program: BalancerProgram, configuration: string, directory: string): Launch {
  switch (program) {
    case 'haproxy':
      return { content: `global\n  maxconn 400\n${configuration}`, args: ['-db', '-f'] };
    case 'nginx': {
      const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
        (use) => `${use}_temp_path ${use};`,
      );
      const main = 'daemon off; master_process off; pid nginx.pid; events {}';
      return {
        content: `${main}\nhttp { access_log off; ${paths.join(' ')}\n${configuration}}\n`,
        args: ['-p', directory, '-e', 'stderr', '-c'],
      };
    }
    case 'caddy':
      return {
        // HTTP/3 would need the UDP port with which `freePorts` marks a port as taken.
        content: `{\nadmin off\nauto_https off\nocsp_stapling off\nservers {\nprotocols h1 h2\n}\n}\n${configuration}`,
        args: ['run', '--adapter', 'caddyfile', '--config'],
      };
  }
}
