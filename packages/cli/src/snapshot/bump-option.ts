import type { Wording } from '@quorate/text';

/** The help of `--bump-revision`. */
export const bumpDescription =
  'raise the revision by at least this number, compact all history, and remove ephemeral keys; 0 keeps everything';

/** The help of `--no-wait`. */
export const noWaitDescription =
  'do not wait for the owners of revoked locks; safe only if the old cluster has been down for their TTL';

/** What a command says before it waits for the owners of revoked locks. */
export function waitNotice(reason: Wording): string {
  return `${String(reason)}. If the old cluster has been down that long, you can interrupt this, and repeat it with --no-wait.`;
}
