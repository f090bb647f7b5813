import { spawnSync } from 'node:child_process';
import type { Command, MemberPlan } from './member-plan.ts';

/** A system that is measured. */
export type System = {
  /** Such as `quorate pipelined` or `etcd 3.4.23`. */
  readonly name: string;
  /** Whether members introduce themselves to each other as Quorate's do, so that a proxy can tell them apart. */
  readonly sendsHello: boolean;
  /** Whether members are Quorate's and run on Node.js, so that a module can slow their disks. Otherwise strace does. */
  readonly takesPreload?: boolean;
  /** The command that runs a member. */
  readonly command: (member: MemberPlan, all: readonly MemberPlan[]) => Command;
};

export type QuorateOptions = {
  /** The command `quorate`, to which `serve` and its flags are added. */
  readonly quorate: Command;
  readonly replication: string;
  readonly engine: string;
  /** More flags for all members. */
  readonly flags?: readonly string[];
};

export function quorateSystem({ quorate, replication, engine, flags = [] }: QuorateOptions): System {
  return {
    name: `quorate ${replication}`,
    sendsHello: true,
    takesPreload: true,
    command: (member, all) => ({
      file: quorate.file,
      args: [
        ...quorate.args,
        'serve',
        '--supervised', // It ends with this process, even if this process is killed.
        ...clusterFlags(member, all),
        `--replication=${replication}`,
        `--engine=${engine}`,
        ...flags,
      ],
    }),
  };
}

/**
 * The `etcd` on the PATH, or null if there is none. It has its defaults, and so flushes every write, like Quorate.
 * `flags` are added for all members.
 */
export function findEtcd(flags: readonly string[] = []): System | null {
  const { status, stdout } = spawnSync('etcd', ['--version'], { encoding: 'utf8' });
  if (status !== 0) return null;
  const version = /etcd Version: (\S+)/.exec(stdout)?.[1] ?? 'of unknown version';
  return {
    name: `etcd ${version}`,
    sendsHello: false,
    command: (member, all) => ({ file: 'etcd', args: [...clusterFlags(member, all), ...flags] }),
  };
}

/** Flags that both systems have. */
function clusterFlags(member: MemberPlan, all: readonly MemberPlan[]): string[] {
  return [
    `--name=${member.name}`,
    `--data-dir=${member.dataDirectory}`,
    `--listen-client-urls=${member.clientUrl}`,
    `--advertise-client-urls=${member.advertisedClientUrl}`,
    `--listen-peer-urls=${member.peerUrl}`,
    `--initial-advertise-peer-urls=${member.advertisedPeerUrl}`,
    `--initial-cluster=${all.map(({ name, advertisedPeerUrl }) => `${name}=${advertisedPeerUrl}`).join(',')}`,
    `--initial-cluster-state=${member.clusterState}`,
    '--initial-cluster-token=benchmark',
  ];
}
