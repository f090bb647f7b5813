import { join } from 'node:path';
import { findEtcd, quorateSystem, type System } from '@quorate/bench';
import type { Engine } from './options.ts';

const commandLine = join(import.meta.dirname, '../../bin/quorate.js');

/** Quorate, and etcd if it is wanted and installed, in the order of the measurements. `flags` apply to all members. */
export function chooseSystems(
  options: { readonly engine: Engine; readonly etcd: boolean; readonly replication?: string },
  flags: readonly string[] = [],
): System[] {
  const quorate = quorateSystem({
    quorate: { file: process.execPath, args: ['--conditions=quorate-source', commandLine] },
    replication: options.replication ?? 'pipelined',
    engine: options.engine,
    flags,
  });
  const etcd = options.etcd ? findEtcd(flags) : null;
  return etcd === null ? [quorate] : [quorate, etcd];
}
