import type { LoginAttempts } from './login-attempts.ts';
import type { PasswordHashes } from './password-hash.ts';
import type { Tokens } from './token-issuer.ts';

/** How users prove who they are. Authorization is left to the state machine. */
export type Authentication = {
  readonly tokens: Tokens;
  readonly passwords: Pick<PasswordHashes, 'hash' | 'verify'>;
  readonly attempts: LoginAttempts;
  /** Whether a password is the only way to log in at this member. Default false. */
  readonly needsPasswords?: boolean;
  /** Generates the key that signs tokens. Default: `randomBytes` of `node:crypto`. */
  readonly randomBytes?: (count: number) => Uint8Array;
};
