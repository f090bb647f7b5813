import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { keyName, keyPrefix, type MemberPlan } from '@quorate/bench';
import { type MemberStatus, QuorateClient, QuorateError } from '@quorate/client';

const pollMs = 10;
const writeEveryMs = 100;
const timeoutMs = 300_000;

/** A client of a single member with short pauses between attempts, because the waiting time is measured. */
export function clientOf(member: MemberPlan): QuorateClient {
  const retry = { baseMs: pollMs, maxMs: 2 * pollMs, retriesMax: 1_000_000 };
  return new QuorateClient({ endpoints: [member.clientUrl], timeoutMs, retry });
}

/**
 * Waits until the member accepts connections, and resolves to a client. It uses a socket for that, because a client
 * waits longer after each failed attempt.
 */
async function awaitListening(member: MemberPlan, signal: AbortSignal): Promise<QuorateClient> {
  const { hostname, port } = new URL(member.clientUrl);
  for (;;) {
    signal.throwIfAborted();
    const socket = connect({ host: hostname, port: Number(port) });
    try {
      await once(socket, 'connect');
      return clientOf(member);
    } catch {
      await sleep(pollMs); // Nobody listens yet.
    } finally {
      socket.destroy();
    }
  }
}

/** Resolves when a member has answered a linearizable read. */
export async function awaitServing(member: MemberPlan, signal: AbortSignal): Promise<void> {
  await using client = await awaitListening(member, signal);
  await client.get(keyName(0), { signal });
}

/**
 * Resolves when a member has applied all entries of the leader, and its own data has all keys. Meanwhile it writes a
 * little: in an idle cluster, a member of etcd 3.7 that takes long to load a snapshot never begins to serve.
 */
export async function awaitCaughtUp(
  member: MemberPlan,
  leader: MemberPlan,
  keys: number,
  signal: AbortSignal,
): Promise<void> {
  await using leading = clientOf(leader);
  await using client = await awaitListening(member, signal);
  const wanted = (await leading.status(leader.clientUrl)).appliedIndex;
  const hasApplied = async (): Promise<boolean> => {
    const status = await statusOf(client);
    return status !== null && status.appliedIndex >= wanted;
  };
  const hasAllKeys = async (): Promise<boolean> => {
    return (await client.count({ prefix: keyPrefix }, { serializable: true, signal })) === keys;
  };
  const over = new AbortController();
  const poll = async (): Promise<void> => {
    while (!over.signal.aborted && !((await hasApplied()) && (await hasAllKeys())))
      await sleep(pollMs, undefined, { signal });
  };
  const write = async (): Promise<void> => {
    while (!over.signal.aborted) {
      await leading.put('sign-of-life', '', { signal }).catch((error: unknown) => {
        // The next put serves as well.
        if (!(error instanceof QuorateError) || signal.aborted) throw error;
      });
      await sleep(writeEveryMs);
    }
  };
  try {
    await Promise.race([poll(), write()]);
  } finally {
    over.abort();
  }
}

/** The position of the leader in the plans. */
export async function findLeader(members: readonly MemberPlan[]): Promise<number> {
  await using client = new QuorateClient({ endpoints: members.map(({ clientUrl }) => clientUrl), timeoutMs });
  await client.get(keyName(0)); // Answered when there is a leader.
  const answers = await Promise.allSettled(client.endpoints.map((endpoint) => client.status(endpoint)));
  const index = answers.findIndex((answer) => answer.status === 'fulfilled' && answer.value.isLeader);
  if (index < 0) throw new Error('no member says that it leads');
  return index;
}

/** The status of the client's only member, or null if it does not answer. */
async function statusOf(client: QuorateClient): Promise<MemberStatus | null> {
  try {
    return await client.status(client.endpoints[0] ?? '');
  } catch (error) {
    if (error instanceof QuorateError) return null;
    throw error;
  }
}
