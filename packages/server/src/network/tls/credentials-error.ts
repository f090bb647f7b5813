/** A file for TLS cannot be used. The message is one line that names the file, the problem and the fix. */
export class CredentialsError extends Error {
  override readonly name = 'CredentialsError';
}
