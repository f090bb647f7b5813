import type { X509Certificate } from 'node:crypto';
import type { Credentials } from './credentials.ts';

const serverAuth = '1.3.6.1.5.5.7.3.1';

/** For whom a current cluster secret has signed the certificate. Null if none has. */
export function roleBySecret(
  certificate: X509Certificate | undefined,
  { secrets }: Credentials,
): 'member' | 'client' | null {
  if (certificate === undefined || !secrets.some(({ publicKey }) => certificate.verify(publicKey)))
    return null;
  // It is undefined if the certificate says nothing of its use.
  const purposes = certificate.keyUsage as readonly string[] | undefined;
  return purposes?.includes(serverAuth) === true ? 'member' : 'client';
}

/** Whether a secret is no longer trusted. It may have been stolen, so no connection that it has admitted must stay. */
export function dropsSecret(before: Credentials, now: Credentials): boolean {
  return before.secrets.some((old) => !now.secrets.some(({ publicKey }) => publicKey.equals(old.publicKey)));
}
