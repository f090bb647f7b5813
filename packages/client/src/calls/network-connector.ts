import { NetworkConnection } from '../transport/network-connection.ts';
import { type QuorateClientOptions, toSettings } from '../client-options.ts';

/**
 * Returns the default `connect` function for these options. A custom `connect` can delegate to it for the endpoints that
 * it does not handle itself. Throws `invalid-argument`.
 */
export function networkConnector(
  options: QuorateClientOptions,
): NonNullable<QuorateClientOptions['connect']> {
  const settings = toSettings(options);
  return (endpoint, login) => new NetworkConnection(endpoint, { ...settings, login });
}
