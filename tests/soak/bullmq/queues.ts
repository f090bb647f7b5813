// The queues as producers see them. The backend factory must be set.
import { Queue } from 'bullmq';
import { expectOutage } from './add-calls.ts';
import type { Connection } from './redis-trap.ts';
import { eventsKept, type QueueName } from './workload.ts';

export function openQueue(name: QueueName, connection: Connection): Queue {
  const streams = { events: { maxLen: eventsKept[name] } };
  return new Queue(name, { connection, streams }).on('error', expectOutage);
}

export async function countUnfinished(queues: readonly Queue[]): Promise<number> {
  const states = ['waiting', 'prioritized', 'delayed', 'active', 'waiting-children'] as const;
  const counts = await Promise.all(queues.map(async (queue) => queue.getJobCountByTypes(...states)));
  return counts.reduce((sum, count) => sum + count);
}
