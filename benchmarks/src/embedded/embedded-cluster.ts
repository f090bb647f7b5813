import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openMember, type OpenMemberOptions, type QuorateClient } from 'quorate';
import { freePorts } from '@quorate/bench';
import { thisCheckout } from '../comparison/built-quorate.ts';

export const roles = ['alone', 'leader', 'follower'] as const;
/** What the member in this process is. A leader or a follower has two peers. */
export type Role = (typeof roles)[number];

export type EmbeddedCluster = AsyncDisposable & {
  readonly client: QuorateClient;
  /** Null if this process leads. */
  readonly leader: ChildProcess | null;
};

const peerProgram = join(thisCheckout, 'benchmarks/src/embedded/peer.ts');
const startTimeoutMs = 60_000;
const pollMs = 50;

/** Opens a member in this process, and its peers in a process each. Resolves when the member has its role. */
export async function startEmbedded(directory: string, role: Role): Promise<EmbeddedCluster> {
  const ports = await freePorts(3);
  const members = Object.fromEntries(ports.map((port, index) => [`e${index}`, `127.0.0.1:${port}`]));
  const leaderName = role === 'follower' ? 'e1' : 'e0';
  const optionsOf = (name: string): OpenMemberOptions => ({
    dataDir: join(directory, name),
    ...(role !== 'alone' && { name, members, leaderPriority: name === leaderName ? 1 : 0 }),
  });
  const member = await openMember(optionsOf('e0'));
  const peers = (role === 'alone' ? [] : ['e1', 'e2']).map((name) =>
    fork(peerProgram, [JSON.stringify(optionsOf(name))]),
  );
  const exits = peers.map((peer) => once(peer, 'exit'));
  const close = async (): Promise<void> => {
    await member.close();
    for (const peer of peers) peer.kill('SIGKILL');
    await Promise.all(exits);
  };
  const leader = role === 'follower' ? (peers[0] ?? null) : null;
  const signal = AbortSignal.timeout(startTimeoutMs);
  try {
    await Promise.all(peers.map((peer) => isLeading(peer, signal)));
    while (!(leader === null ? member.isLeader : await isLeading(leader, signal)))
      await sleep(pollMs, null, { signal });
  } catch (cause) {
    await close();
    throw new Error(`the embedded member ${leaderName} has not become the leader`, { cause });
  }
  return { client: member.client, leader, [Symbol.asyncDispose]: close };
}

/** A peer answers only when it is ready. */
async function isLeading(peer: ChildProcess, signal: AbortSignal): Promise<boolean> {
  peer.send('leads?');
  return (await once(peer, 'message', { signal }))[0] === true;
}
