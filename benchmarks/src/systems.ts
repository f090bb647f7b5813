import { join } from 'node:path';
import { findEtcd, quorateSystem, type System } from '@quorate/bench';
import type { Engine } from './options.ts';

/** Quorate from the sources, and the etcd on the PATH if that is wanted and installed, in the order of the measurements. */
export function chooseSystems(options: { readonly engine: Engine; readonly etcd: boolean }): System[] {
  const args = ['--conditions=quorate-source', join(import.meta.dirname, '../../bin/quorate.js')];
  const quorate = quorateSystem({
    quorate: { file: process.execPath, args },
    replication: 'pipelined',
    engine: options.engine,
  });
  const etcd = options.etcd ? findEtcd() : null;
  return etcd === null ? [quorate] : [quorate, etcd];
}
