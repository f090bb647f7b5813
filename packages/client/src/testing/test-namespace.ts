import type { QuorateClient } from '../quorate-client.ts';

/** The namespace in which a test file runs if `QUORATE_TEST_NAMESPACE` names one. Otherwise it is empty. */
export const testPrefix: string = process.env['QUORATE_TEST_NAMESPACE'] ?? '';

/** The user of that run, who may touch nothing outside the namespace. */
export const testUser = 'tenant';

/** The client itself, or in that run its namespace. Tests close a client as its process would, so that closes both. */
export function inTestNamespace(client: QuorateClient): QuorateClient {
  if (testPrefix === '') return client;
  return Object.assign(client.namespace(testPrefix), { close: () => client.close() });
}
