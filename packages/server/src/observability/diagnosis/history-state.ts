import type { diagnostics } from '@quorate/protocol';
import type { Replica, RetentionPolicy } from '@quorate/replica';

/** How much history a store has, and which rule limits it. Undefined while a snapshot is installed. */
export function historyState(
  { store, revisionTimes, clock }: Pick<Replica, 'store' | 'revisionTimes' | 'clock'>,
  policy: RetentionPolicy | undefined,
): diagnostics.History | undefined {
  if (store.isInstalling || store.fault !== null) return undefined;
  const oldest = revisionTimes
    .spans()
    .find(({ revision }) => revision >= Math.max(store.compactedRevision, 1));
  const reachMs = oldest && Math.max(0, Math.round(clock.wallMs() - oldest.fromMs));
  const none = { changes: store.history.changes, retentionMs: 0, count: 0, reachMs };
  if (policy === undefined) return { ...none, rule: 'all' };
  if (policy.mode === 'revision') return { ...none, rule: 'revision', count: policy.revisions };
  const retentionMs = Math.ceil(policy.retentionMs);
  if (policy.mode === 'periodic') return { ...none, rule: 'periodic', retentionMs };
  const rule = store.times.hasDefaultRetention ? 'default' : 'unset';
  return { ...none, rule, retentionMs, count: policy.minVersions };
}
