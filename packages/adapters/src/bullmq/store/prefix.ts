import type { QuorateClient } from '@quorate/client';
import type { AdapterOptions } from '../../key-space.ts';

export const defaultPrefix = 'bullmq/';

/**
 * Returns a client that is limited to the queues' key prefix. `caller` names the public function in the error for a
 * missing `client`.
 */
export function storeOf(caller: string, options: AdapterOptions): QuorateClient {
  if (typeof options?.client?.transact !== 'function') {
    throw new TypeError(
      `the option \`client\` is missing: write ${caller}({ client }), with a QuorateClient or member.client`,
    );
  }
  const { client, prefix = defaultPrefix } = options;
  return prefix === '' ? client : client.namespace(prefix);
}
