import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { MutualTls } from '../../system/harness/cluster-security.ts';

/** Why a browser cannot get certificates here, or false. */
export const noCertutil = spawnSync('certutil').error !== undefined && 'there is no certutil on PATH';

type Files = ReturnType<MutualTls['filesOf']>;

/** Playwright's own option for client certificates uses a proxy, which sends one even where the browser would not. */
export async function importCertificates(home: string, { ca, cert, key }: Files): Promise<void> {
  const [store, profile, bundle] = [
    join(home, '.pki/nssdb'),
    join(home, 'profile/Default'),
    join(home, 'root.p12'),
  ];
  for (const directory of [store, profile]) await mkdir(directory, { recursive: true });
  execFileSync('openssl', [
    'pkcs12',
    '-export',
    '-in',
    cert,
    '-inkey',
    key,
    '-out',
    bundle,
    '-passout',
    'pass:',
  ]);
  execFileSync('certutil', ['-d', store, '-N', '--empty-password']);
  execFileSync('certutil', ['-d', store, '-A', '-n', 'ca', '-t', 'C,,', '-i', ca]);
  execFileSync('pk12util', ['-d', store, '-i', bundle, '-W', '']);
  const exceptions = { auto_select_certificate: { 'https://127.0.0.1:*,*': { setting: { filters: [{}] } } } };
  await writeFile(
    join(profile, 'Preferences'),
    JSON.stringify({ profile: { content_settings: { exceptions } } }),
  );
}
