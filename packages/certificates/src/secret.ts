export { CertificateError } from './certificate-error.ts';
export {
  always,
  casOf,
  ClusterSecret,
  type ClusterSecrets,
  newestOf,
  parseSecrets,
  secretCaName,
} from './cluster-secret.ts';
export { secretClientTls } from './secret-client.ts';
export { createSecretFile, readSecretFile, rotateSecretFile, type RotationStep } from './secret-file.ts';
