/** The options of a host on which callers may depend. A handover must keep them, because the host's program did not ask for it. */
import { createHash } from 'node:crypto';
import type { ServerConfiguration } from '@quorate/server/configuration';
import type { OpenMemberOptions } from '../member-options.ts';
import { optionOfFlag } from '../option-words.ts';

/**
 * By the name of the flag: the number of a limit, or else a digest of each comma-separated part of the value. Digests keep paths
 * out of the host's state, which every user can read on Windows.
 */
export type EssentialOptions = Readonly<Record<string, number | readonly string[]>>;

/** The flags on which no caller depends. */
const dispensableFlags: readonly RegExp[] = [
  // They name the member, or act only on a start or a backup.
  /^(data-dir|name|initial-.*|force-new-cluster|start-empty|allow-plaintext|wait-for-backup|backup-.*)$/,
  // They tune logs and timing.
  /^(log-.*|slow-request-threshold|heartbeat-interval|corruption-check-interval|election-.*|leader-priority)$/,
  // They tune memory and storage.
  /^(memory-budget-bytes|snapshot-.*|engine)$/,
];

export function essentialOptionsOf(
  options: OpenMemberOptions,
  { maxRequestBytes, maxTxnOps, quotaBackendBytes }: ServerConfiguration,
): EssentialOptions {
  const ofOptions = Object.entries(optionOfFlag).map(([flag, option]): [string, unknown] => [
    flag,
    options[option as keyof OpenMemberOptions],
  ]);
  const given: Record<string, readonly string[]> = {};
  for (const [flag, value] of [...ofOptions, ...Object.entries(options.settings ?? {})]) {
    const text = String(value ?? '');
    if (text === '' || dispensableFlags.some((each) => each.test(flag))) continue;
    // `clusterSecret` can be the secret itself, so only its presence counts.
    given[flag] = flag === 'cluster-secret-file' ? [] : text.split(',').map(digestOf);
  }
  return {
    ...given,
    // Requests also depend on the defaults of these two limits.
    'max-request-bytes': maxRequestBytes,
    'max-txn-ops': maxTxnOps,
    ...('quota-backend-bytes' in given && { 'quota-backend-bytes': quotaBackendBytes }),
  };
}

/** The host's options that `own` lacks, lowers or changes, by their names in `openMember`. A longer list loses nothing. */
export function findLostOptions(own: EssentialOptions, host: EssentialOptions): readonly string[] {
  const lost = Object.entries(host).filter(([flag, theirs]) => {
    const ours = own[flag];
    return typeof theirs === 'number'
      ? typeof ours !== 'number' || ours < theirs
      : typeof ours !== 'object' || theirs.some((part) => !ours.includes(part));
  });
  return lost.map(([flag]) => optionOfFlag[flag] ?? `settings['${flag}']`);
}

function digestOf(part: string): string {
  return createHash('sha256').update(part.trim()).digest('base64url').slice(0, 16);
}
