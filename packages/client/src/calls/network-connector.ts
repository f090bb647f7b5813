import { NetworkConnection } from '../transport/network-connection.ts';
import { type QuorateClientOptions, toSettings } from '../client-options.ts';

/**
 * What a client with these options does without the option `connect`, for a `connect` that handles only some endpoints
 * itself. Throws `invalid-argument`.
 */
export function networkConnector(
  options: QuorateClientOptions,
): NonNullable<QuorateClientOptions['connect']> {
  const settings = toSettings(options);
  return (endpoint, login) => new NetworkConnection(endpoint, { ...settings, login });
}
