import { SimpleTokens, type TokenKeys, type Tokens } from '@quorate/api';
import { importOnce } from '@quorate/protocol/runtime';
import type { Clock } from '@quorate/replica';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';

export const importJwtTokens = importOnce(async () => import('./jwt-tokens.ts'));

/**
 * Creates the token issuer that the configuration asks for. `keys` is for simple tokens only. Rejects with a
 * ServerError, `unusable-token-key`.
 */
export async function openTokens(
  { authToken, authTokenTtl }: Pick<ServerConfiguration, 'authToken' | 'authTokenTtl'>,
  keys: TokenKeys,
  clock: Clock,
): Promise<Tokens> {
  if (authToken.kind === 'simple') return new SimpleTokens({ keys, ttlMs: authTokenTtl, clock });
  // Loading the library takes as long as the rest of the start, and most members do not need it.
  const { JwtTokens } = await importJwtTokens();
  return JwtTokens.open(authToken, clock);
}
