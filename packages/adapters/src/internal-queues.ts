// What the command line reads of BullMQ's queues. This needs no BullMQ, and promises nothing to other programs.
export { type QueueDetails, readDetails } from './bullmq/inspection/details.ts';
export { findQueues, findQueuesNamed, type FoundQueue } from './bullmq/inspection/find-queues.ts';
export { type ExaminedQueue, withOverdueJobs } from './bullmq/inspection/overdue.ts';
export { type QueueSummary, readEach, readSummaries, readSummary } from './bullmq/inspection/summary.ts';
export { isQueueKey } from './bullmq/store/layout.ts';
export { defaultPrefix } from './bullmq/store/prefix.ts';
