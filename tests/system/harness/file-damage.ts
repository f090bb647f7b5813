import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemberProcess } from './member-process.ts';

export const fileDamages = ['flipped-bit', 'cut-off', 'removed'] as const;
export type FileDamage = (typeof fileDamages)[number];

/** Damages the index file of a member, if it has one, after `percent` of its length: from 0 to 99. */
export async function damageIndexFile(
  member: MemberProcess,
  damage: FileDamage,
  percent: number,
): Promise<void> {
  const file = join(member.plan.dataDirectory, 'state', 'index');
  if (!existsSync(file)) return;
  const bytes = await readFile(file);
  if (damage === 'removed' || bytes.length === 0) return rm(file);
  const at = Math.floor((bytes.length * percent) / 100);
  await writeFile(
    file,
    damage === 'cut-off' ? bytes.subarray(0, at) : bytes.with(at, bytes.readUint8(at) ^ 1),
  );
}
