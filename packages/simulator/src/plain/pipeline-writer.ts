import { type KeyWrite, putUnit } from '../workload/key-writes.ts';
import type { Program } from '../workload/programs.ts';
import { type HttpRequest, type Login, PlainClient } from './plain-client.ts';

/** A deletion over HTTP tells no revision, like the client's `remove`. */
const kinds = ['put', 'put', 'put', 'increment', 'remove'] as const;

/** Pipelines writes to a key of its own, each time to any member, and records them in the order of their requests. */
export async function writePipelines(
  program: Program,
  login: Login | null,
  key: string,
  record: KeyWrite[],
): Promise<never> {
  const { process, random, cluster, kernel } = program;
  const client = new PlainClient(program, login);
  // A quota has room only for small values.
  const valueSizes = cluster.plan.quotaBytes === undefined ? [0, 0, 150] : [0];
  for (;;) {
    await process.sleep(random.exponential(300));
    const askedMs = kernel.nowUs / 1000;
    const writes = Array.from({ length: random.between(2, 8) }, (): KeyWrite => {
      const call = { id: record.length + 1, kind: random.pick(kinds), key, askedMs };
      const write: KeyWrite = { ...call, endedMs: null, outcome: 'unknown', error: null, answer: null };
      record.push(write);
      return write;
    });
    const requests = writes.map((write) => requestOf(write, random.pick(valueSizes)));
    const responses = await client.pipeline(random.pick(cluster.members).identity.host, requests);
    for (const [index, { status, hadNoEffect }] of responses.entries()) {
      const write = writes[index] as KeyWrite;
      write.endedMs = kernel.nowUs / 1000;
      if ([200, 204, 404].includes(status)) write.outcome = 'done';
      else if (hadNoEffect) write.outcome = 'none';
    }
  }
}

function requestOf({ id, kind, key }: KeyWrite, valueBytes: number): HttpRequest {
  if (kind === 'remove') return { method: 'DELETE', key };
  if (kind === 'increment') return { method: 'POST', key, query: { increment: id } };
  return { method: 'PUT', key, body: String(id * putUnit).padEnd(valueBytes) };
}
