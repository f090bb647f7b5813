export { CertificateError } from './certificate-error.ts';
export {
  always,
  authoritiesOf,
  ClusterSecret,
  type ClusterSecrets,
  parseSecrets,
  secretAuthorityName,
} from './cluster-secret.ts';
export { secretClientTls } from './secret-client.ts';
export { createSecretFile, readSecretFile, rotateSecretFile, type RotationStep } from './secret-file.ts';
