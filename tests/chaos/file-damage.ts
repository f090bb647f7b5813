import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';

export const fileDamages = ['flipped-bit', 'cut-off', 'removed'] as const;
export type FileDamage = (typeof fileDamages)[number];

/** Damages a file, if it exists, after `percent` of its length: from 0 to 99. */
export async function damageFile(file: string, damage: FileDamage, percent: number): Promise<void> {
  if (!existsSync(file)) return;
  const bytes = await readFile(file);
  if (damage === 'removed' || bytes.length === 0) return rm(file);
  const at = Math.floor((bytes.length * percent) / 100);
  await writeFile(
    file,
    damage === 'cut-off' ? bytes.subarray(0, at) : bytes.with(at, bytes.readUint8(at) ^ 1),
  );
}
