import type { RequestSummary } from '@quorate/api';
import type { diagnostics } from '@quorate/protocol';
import { setting } from '@quorate/text';
import type { Stage } from '@quorate/replica';

/**
 * Slow requests are a concern only if all of these thresholds are reached. One stall is not enough, however many
 * requests it delays.
 */
const often = { count: 10, seconds: 5, timeShare: 0.1 };

const adviceByStage: Readonly<Record<Stage, string>> = {
  admission:
    'Requests wait until the member has caught up after its start, or until their client reads earlier answers. If it has not just started, look for a client that is overloaded.',
  login: 'Checking tokens takes long. Check the CPU of the member, or use simple tokens.',
  queue:
    'Requests wait for a leader, or for a compaction to make space. Look for elections in its log, and at the quota.',
  flush: 'The disk of this member is slow. Give it a disk of its own, preferably an SSD.',
  replication: `Requests wait for the other members. Check their disks and CPUs, the network, and the log for elections. If the members are far apart, raise ${String(setting('slow-request-threshold'))}.`,
  apply:
    'Executing requests takes long. Read large ranges in pages, and split large transactions and deletes. Check the disk of the member too.',
  'event-loop':
    'The process is blocked or lacks CPU time. Look for a CPU limit, swapping or too much load. If the member is embedded, move long synchronous work of the program to a worker thread.',
};

/** Names the stage in which most slow requests of the last minute have waited, if there were many. */
export function slowStageConcerns(
  { count, slowCount, slowSeconds, slowTimeShare, most }: RequestSummary,
  thresholdMs: number,
): diagnostics.Concern[] {
  const isOften =
    slowCount >= often.count && slowSeconds >= often.seconds && slowTimeShare >= often.timeShare;
  if (most === null || !isOften) return [];
  const text = `${slowCount} of ${count} requests in the last minute took over ${thresholdMs} ms, ${most.count} of them mostly in ${most.stage}`;
  return [{ check: 'slow requests', isFailure: false, text, advice: adviceByStage[most.stage] }];
}
