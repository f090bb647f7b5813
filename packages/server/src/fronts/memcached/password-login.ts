import assert from 'node:assert/strict';
import type { ApiMethod, IncomingCall, Tokens } from '@quorate/api';
import { AuthenticateRequest, type AuthenticateResponse, type Author, authService } from '@quorate/protocol';

/**
 * Authenticates a user name and a password, separated by a space. Like any login, it is audited, and is refused after
 * too many failures. Rejects with an ApiError. Returns null if the text has no space.
 */
export async function logIn(
  text: string,
  call: IncomingCall,
  { methods, tokens }: { readonly methods: ReadonlyMap<string, ApiMethod>; readonly tokens: Tokens },
): Promise<Author | null> {
  const end = text.indexOf(' ');
  if (end === -1) return null;
  const request = AuthenticateRequest.create({ name: text.slice(0, end), password: text.slice(end + 1) });
  const method = methods.get(authService.methods.authenticate.path);
  assert(method?.kind === 'unary', 'users can log in');
  const { token } = (await method.call(request, call)) as AuthenticateResponse;
  return tokens.verify(token);
}
