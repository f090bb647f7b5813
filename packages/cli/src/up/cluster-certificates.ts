import { join } from 'node:path';

/** The files with which a client proves who it is, and recognizes members. */
export type CertificateFiles = { readonly ca: string; readonly cert: string; readonly key: string };

/** The user that has a client certificate. */
const userName = 'root';

/**
 * Makes certificates for the members of a local cluster and for one user, when the cluster starts first. Extends them at
 * each later start, so that they never expire, if the key of the CA is still there. Returns the files of the user.
 */
export async function prepareCertificates(
  directory: string,
  members: readonly { readonly name: string; readonly peerUrl: string }[],
): Promise<CertificateFiles> {
  // Import the library here, because most clusters do not need it.
  const { CertificateDirectory, validFor } = await import('@quorate/certificates');
  const certificates = new CertificateDirectory(join(directory, 'certs'));
  if (!(await certificates.hasAuthority())) await certificates.createAuthority();
  const present = new Set((await certificates.list()).map(({ name }) => name));
  const wanted = [
    ...members.map((member) => ({ kind: 'member', ...member }) as const),
    { kind: 'client', name: userName } as const,
  ];
  const missing = wanted.filter(({ name }) => !present.has(name));
  if (missing.length > 0) await certificates.issue(missing);
  // The key of the CA may be kept elsewhere: whoever has it can become any member or user.
  if (await certificates.canIssue()) {
    const others = [...present].filter((name) => name !== 'ca');
    await certificates.renew(others, validFor(365));
  }
  return certificateFiles(directory, userName);
}

/** Where the files of a member or a user are. */
export function certificateFiles(directory: string, name: string): CertificateFiles {
  const path = (file: string): string => join(directory, 'certs', file);
  return { ca: path('ca.crt'), cert: path(`${name}.crt`), key: path(`${name}.key`) };
}
