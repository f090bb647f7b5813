import { getCiphers } from 'node:tls';
import { MalformedValue } from './configuration-error.ts';
import { listOf, type ValueType } from './value-type.ts';

/** Cipher suites by their names in RFCs, which Go and etcd use as well. */
export const cipherSuiteList: ValueType<readonly string[]> = listOf({
  description: 'names such as `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`, separated by commas',
  placeholder: 'SUITES',
  parseItem: (suite) => {
    openSslName(suite);
    return suite;
  },
});

/** OpenSSL's name for a cipher suite. Throws `MalformedValue` if the suite is unknown or unsafe. */
export function openSslName(suite: string): string {
  // Suites of TLS 1.3 have the same name everywhere.
  const name = suite.includes('_WITH_')
    ? suite
        .replace(/^TLS_(RSA_WITH_)?/, '')
        .replace('_WITH_', '_')
        .replace(/AES_(128|256)(_CBC)?/, 'AES$1')
        .replace(/POLY1305_SHA256$/, 'POLY1305')
        .replaceAll('_', '-')
    : suite;
  if (getCiphers().includes(name.toLowerCase())) return name;
  throw new MalformedValue(
    `"${suite}" is no cipher suite that is safe to use; write for example TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`,
  );
}
