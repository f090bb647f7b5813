import assert from 'node:assert/strict';
import { checkpointMutations } from './checkpoint-mutations.ts';
import { downtimeMutations } from './downtime-mutations.ts';
import { ephemeralKeyMutations } from './ephemeral-key-mutations.ts';
import { hedgingMutations } from './hedging-mutations.ts';
import { healthMutations } from './health-mutations.ts';
import { timelineMutations } from './timeline-mutations.ts';
import { incrementMutations } from './increment-mutations.ts';
import { orderMutations } from './order-mutations.ts';
import { jobMutations } from './job-mutations.ts';
import { leaseMutations } from './lease-mutations.ts';
import { lockMutations } from './lock-mutations.ts';
import type { Mutation } from './mutation.ts';
import { nilextMutations } from './nilext-mutations.ts';
import { operationsMutations } from './operations-mutations.ts';
import { permissionMutations } from './permission-mutations.ts';
import { plainMutations } from './plain-mutations.ts';
import { powerMutations } from './power-mutations.ts';
import { quotaMutations } from './quota-mutations.ts';
import { raftMutations } from './raft-mutations.ts';
import { readMutations } from './read-mutations.ts';
import { replicaMutations } from './replica-mutations.ts';
import { retryMutations } from './retry-mutations.ts';
import { sessionMutations } from './session-mutations.ts';
import { shipperMutations } from './shipper-mutations.ts';
import { snapshotContentMutations } from './snapshot-content-mutations.ts';
import { snapshotMutations } from './snapshot-mutations.ts';
import { storageMutations } from './storage-mutations.ts';
import { storeMutations } from './store-mutations.ts';
import { transactMutations } from './transact-mutations.ts';
import { versionMutations } from './version-mutations.ts';
import { watchMutations } from './watch-mutations.ts';

export const mutations: readonly Mutation[] = [
  ...raftMutations,
  ...readMutations,
  ...storageMutations,
  ...powerMutations,
  ...storeMutations,
  ...incrementMutations,
  ...quotaMutations,
  ...orderMutations,
  ...checkpointMutations,
  ...snapshotContentMutations,
  ...watchMutations,
  ...leaseMutations,
  ...downtimeMutations,
  ...lockMutations,
  ...ephemeralKeyMutations,
  ...jobMutations,
  ...transactMutations,
  ...permissionMutations,
  ...plainMutations,
  ...replicaMutations,
  ...healthMutations,
  ...shipperMutations,
  ...snapshotMutations,
  ...operationsMutations,
  ...sessionMutations,
  ...retryMutations,
  ...hedgingMutations,
  ...nilextMutations,
  ...versionMutations,
  ...timelineMutations,
];

/** Throws an AssertionError if there is none of this name. */
export function mutationNamed(name: string): Mutation {
  const mutation = mutations.find((candidate) => candidate.name === name);
  assert(mutation !== undefined, `there is a mutation called ${name}`);
  return mutation;
}
