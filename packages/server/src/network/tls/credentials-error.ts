/** A file for TLS cannot be used. The message is one line that says which, why, and what to do. */
export class CredentialsError extends Error {
  override readonly name = 'CredentialsError';
}
