import { NetworkConnection } from '../transport/network-connection.ts';
import { type QuorateClientOptions, toSettings } from '../client-options.ts';

/**
 * Returns the default `connect` function for these options. A custom `connect` can call the returned function for
 * endpoints that need no special handling. Throws `invalid-argument`.
 */
export function networkConnector(
  options: QuorateClientOptions,
): NonNullable<QuorateClientOptions['connect']> {
  const settings = toSettings(options);
  return (endpoint, login) => new NetworkConnection(endpoint, { ...settings, login });
}
