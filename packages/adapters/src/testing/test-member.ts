import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import type { QuorateClient } from '@quorate/client';
import { testPrefix, testUser } from '@quorate/client/testing';
import { openMember } from 'quorate';

const user = { name: testUser, password: 'secret' };

/**
 * Runs a real member in this process until the tests of the file have ended, and returns its client. With a prefix, that is the
 * namespace of a user who may touch nothing else.
 */
export async function startMember(prefix = testPrefix): Promise<QuorateClient> {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-adapters-'));
  const member = await openMember({ dataDir, engine: 'memory', ...(prefix !== '' && { user }) });
  after(async () => {
    await member.close();
    await rm(dataDir, { recursive: true });
  });
  if (prefix === '') return member.client;
  await confine(member.client, prefix);
  return member.client.namespace(prefix);
}

/** Lets the client's user touch nothing but the namespace. */
async function confine(client: QuorateClient, prefix: string): Promise<void> {
  const patient = { timeoutMs: 600_000 };
  for (const name of ['root', user.name]) {
    await client.roles.add(name, patient);
    await client.users.add(name, { password: user.password, ...patient });
    await client.users.grantRole(name, name, patient);
  }
  await client.roles.grantPermission(user.name, 'readwrite', { prefix }, patient);
  await client.authentication.enable(patient);
  await assert.rejects(client.get('outside', patient), { code: 'permission-denied' });
}
