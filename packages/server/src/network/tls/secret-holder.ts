import type { X509Certificate } from 'node:crypto';
import type { Credentials } from './credentials.ts';

const serverAuth = '1.3.6.1.5.5.7.3.1';

/** The role for which a current cluster secret has signed the certificate. Null if no such secret has signed it. */
export function roleBySecret(
  certificate: X509Certificate | undefined,
  { secrets }: Credentials,
): 'member' | 'client' | null {
  if (certificate === undefined || !secrets.some(({ publicKey }) => certificate.verify(publicKey)))
    return null;
  // `keyUsage` is undefined if the certificate has no extended key usage.
  const purposes = certificate.keyUsage as readonly string[] | undefined;
  return purposes?.includes(serverAuth) === true ? 'member' : 'client';
}

/** Whether a secret is no longer trusted. It may have been stolen, so all connections that it admitted must close. */
export function dropsSecret(before: Credentials, now: Credentials): boolean {
  return before.secrets.some((old) => !now.secrets.some(({ publicKey }) => publicKey.equals(old.publicKey)));
}
