import { mkdtemp, mkdtempDisposable } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '@quorate/bench';
import type { Run } from '../../comparison/deployment.ts';
import { checkValkeyReplicas } from '../clients/valkey-client.ts';
import type { Contender } from './contender.ts';
import { ServerGroup, versionOf } from './server-group.ts';

const hint = `Install it with "apt install valkey-server", or with "micromamba create -p DIR -c conda-forge valkey-server" and add DIR/bin to the PATH. Or leave it out of --peers.`;

const flags = [
  ...['--bind', '127.0.0.1'],
  ...['--appendonly', 'yes', '--appendfsync', 'always'],
  ...['--save', ''], // The append-only file makes snapshots needless.
  ...['--repl-diskless-sync-delay', '0'],
  ...['--shutdown-on-sigterm', 'nosave now force'],
];

/** A primary, whose replicas are the other members. Throws if there is no `valkey-server`. */
export function prepareValkey(run: Run): Contender {
  return {
    name: `Valkey ${versionOf('valkey-server', hint)}`,
    start: async (stack) => {
      const { path } = stack.use(await mkdtempDisposable(join(run.directory, 'valkey-')));
      const group = stack.use(new ServerGroup(path, run.signal, 'SIGTERM'));
      const ports = await freePorts(run.settings.members);
      const [primary = 0] = ports;
      for (const port of ports) {
        const role = port === primary ? [] : ['--replicaof', '127.0.0.1', String(primary)];
        group.launch('valkey-server', [
          '--port',
          String(port),
          '--dir',
          await mkdtemp(join(path, 'data-')),
          ...flags,
          ...role,
        ]);
      }
      await group.retry(() => checkValkeyReplicas(primary, ports.length - 1));
      return group.asMembers({ kind: 'valkey', port: primary });
    },
  };
}
