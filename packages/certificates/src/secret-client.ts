import { always, casOf, type ClusterSecrets } from './cluster-secret.ts';

/** The TLS options of a client, as PEM. */
type ClientTls = { readonly ca: string; readonly cert: string; readonly key: string };

/**
 * The TLS options of a client that holds the secret. Its key stays in memory. The client reads `ca` first for each
 * connection, which calls `read` again, so it follows a rotation. Throws what `read` throws.
 */
export function secretClientTls(user: string, read: () => ClusterSecrets): ClientTls {
  const issue = (secrets: ClusterSecrets) => ({
    ids: idsOf(secrets),
    ca: casOf(secrets),
    ...secrets[0].authority().issueClient(user, always),
  });
  let issued = issue(read());
  return {
    get ca() {
      const secrets = read();
      if (idsOf(secrets) !== issued.ids) issued = issue(secrets);
      return issued.ca;
    },
    get cert() {
      return issued.certificate;
    },
    get key() {
      return issued.key;
    },
  };
}

function idsOf(secrets: ClusterSecrets): string {
  return secrets.map(({ id }) => id).join();
}
