import type { EtcdSummary } from '@quorate/server';
import type { Context } from '../context.ts';
import { counted } from '../format/units.ts';

/** The lines about a file of etcd that follow a command's result. */
export function describeEtcdData(etcd: EtcdSummary): string {
  const { revision, hashKv, leases, users, roles, isAuthEnabled } = etcd;
  const parts = `${counted(leases, 'lease')}, ${counted(users, 'user')} and ${counted(roles, 'role')}`;
  return `The data is etcd's, with ${parts}; authentication is ${isAuthEnabled ? 'on' : 'off'}.
etcd's HashKV at revision ${revision} is ${hashKv}. Compare it with: etcdctl endpoint hashkv --rev ${revision}\n`;
}

export function warnAbout({ warnings }: EtcdSummary, { stderr }: Context): void {
  for (const warning of warnings) stderr.write(`quorate: warning: ${warning}\n`);
}
