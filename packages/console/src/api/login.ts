import type { Api } from './api.ts';
import { method } from './method.ts';

type Credentials = { readonly name: string; readonly password: string };

const authenticate = method<Credentials, { readonly token: string }>('auth/authenticate', {
  onlyReads: true,
  isLogin: true,
});

/** Returns a token for a user, or null if authentication is off. Rejects with an `ApiError` if the password is wrong. */
export async function requestToken(api: Api, credentials: Credentials): Promise<string | null> {
  try {
    return (await api.call(authenticate, credentials)).token;
  } catch (error) {
    if ((error as Error).message === 'authentication is not enabled') return null;
    throw error;
  }
}
