import type { LoginAttempts } from './login-attempts.ts';
import type { PasswordHashes } from './password-hash.ts';
import type { Tokens } from './token-issuer.ts';

/** How users prove who they are. What they may do is in the state machine. */
export type Authentication = {
  readonly tokens: Tokens;
  readonly passwords: Pick<PasswordHashes, 'hash' | 'verify'>;
  readonly attempts: LoginAttempts;
  /** Whether a password is the only way to log in at this member. Default false. */
  readonly needsPasswords?: boolean;
  /** The source of the key that signs tokens. Default: that of `node:crypto`. */
  readonly randomBytes?: (count: number) => Uint8Array;
};
