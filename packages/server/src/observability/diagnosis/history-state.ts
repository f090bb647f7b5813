import type { Store } from '@quorate/kv';
import type { diagnostics } from '@quorate/protocol';
import type { RetentionPolicy } from '@quorate/replica/internal';

/** How much history a store has, and which rule limits it. Undefined while a snapshot is installed. */
export function historyState(
  store: Store,
  policy: RetentionPolicy | undefined,
): diagnostics.History | undefined {
  if (store.isInstalling || store.fault !== null) return undefined;
  const none = { changes: store.history.changes, retentionMs: 0, count: 0 };
  if (policy === undefined) return { ...none, rule: 'all' };
  if (policy.mode === 'revision') return { ...none, rule: 'revision', count: policy.revisions };
  const retentionMs = Math.ceil(policy.retentionMs);
  if (policy.mode === 'periodic') return { ...none, rule: 'periodic', retentionMs };
  const rule = store.times.hasDefaultRetention ? 'default' : 'unset';
  return { ...none, rule, retentionMs, count: policy.minVersions };
}
