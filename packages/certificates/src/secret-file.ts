import { existsSync, readFileSync } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { hasSecretText } from '@quorate/text';
import { CertificateError } from './certificate-error.ts';
import { ClusterSecret, type ClusterSecrets, newestOf, parseSecrets } from './cluster-secret.ts';
import { fileError, writeWhole } from './files.ts';

/** The file has the old and the new secret after `add`, the new and the old after `switch`, and then only the new. */
export type RotationStep = 'add' | 'switch' | 'finish';

/** Throws a CertificateError. */
export function readSecretFile(file: string): ClusterSecrets {
  if (hasSecretText(file))
    throw new CertificateError('give the path of the file, not the cluster secret itself');
  try {
    return parseSecrets(readFileSync(file), file);
  } catch (error) {
    throw error instanceof CertificateError ? error : fileError(`cannot read ${file}`, error);
  }
}

/** Makes a file that only its owner can read. Rejects with a CertificateError if it exists. */
export async function createSecretFile(file: string): Promise<ClusterSecrets> {
  if (existsSync(file)) {
    throw new CertificateError(`${file} exists`, {
      hint: 'To replace the secret of a cluster, use "quorate secret rotate".',
    });
  }
  const secrets = [ClusterSecret.create()] as const;
  await writeWhole(file, textOf(secrets), { mode: 0o600, isNew: true });
  return secrets;
}

/** A step that is repeated changes nothing. Rejects with a CertificateError if it is out of order. Owner and mode stay. */
export async function rotateSecretFile(file: string, step: RotationStep): Promise<ClusterSecrets> {
  const secrets = afterStep(readSecretFile(file), step, file);
  const owner = await stat(file);
  await writeWhole(await realpath(file), textOf(secrets), { mode: owner.mode & 0o777, owner });
  return secrets;
}

function afterStep(secrets: ClusterSecrets, step: RotationStep, file: string): ClusterSecrets {
  const [first, second] = secrets;
  const outOfOrder = (next: RotationStep): CertificateError =>
    new CertificateError(`the next step for ${file} is "${next}", not "${step}"`, {
      hint: 'The steps are add, switch and finish. Copy the file to every member after each.',
    });
  if (second === undefined) {
    if (step === 'switch') throw outOfOrder('add');
    return step === 'add'
      ? [first, ClusterSecret.create(Math.max(Date.now(), first.createdMs + 1))]
      : secrets;
  }
  if (newestOf(secrets) === second) {
    if (step === 'finish') throw outOfOrder('switch');
    return step === 'switch' ? [second, first] : secrets;
  }
  if (step === 'add') throw outOfOrder('finish');
  return step === 'finish' ? [first] : secrets;
}

function textOf(secrets: ClusterSecrets): string {
  return secrets.map((secret) => `${secret.reveal()}\n`).join('');
}
