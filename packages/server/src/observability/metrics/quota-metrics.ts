import type { Store } from '@quorate/kv';
import type { Quota } from '@quorate/protocol';
import type { Replica } from '@quorate/replica';
import type { Sample, SampledMetric } from './metric.ts';
import { quotaId } from './quota-id.ts';

type Sources = { readonly replica: Pick<Replica, 'reserveUse'> & { readonly store: Pick<Store, 'quotas'> } };

/** The metrics of the reserve and of the quotas of prefixes. */
export const quotaMetrics: readonly SampledMetric<Sources>[] = [
  {
    name: 'quorate_reserve_size_bytes',
    kind: 'gauge',
    labels: [],
    help: 'The size of the reserve for a full store. 0 if the member has none.',
    read: ({ replica }) => [{ value: replica.reserveUse()?.sizeBytes ?? 0 }],
  },
  {
    name: 'quorate_reserve_used_bytes',
    kind: 'gauge',
    labels: [],
    help: 'Bytes of the reserve that are in use.',
    read: ({ replica }) => [{ value: replica.reserveUse()?.usedBytes ?? 0 }],
  },
  {
    name: 'quorate_prefix_quota_used',
    kind: 'gauge',
    labels: ['quota', 'resource'],
    help: 'The live `bytes` or `keys` under the quota of a prefix. `quorate usage` shows the prefix for the id in `quota`.',
    read: (sources) => byResource(sources, ({ bytes, keys }) => [bytes, keys]),
  },
  {
    name: 'quorate_prefix_quota_limit',
    kind: 'gauge',
    labels: ['quota', 'resource'],
    help: 'The limit of `bytes` or `keys`, if the quota has one.',
    read: (sources) => byResource(sources, ({ maxBytes, maxKeys }) => [maxBytes, maxKeys]),
  },
  {
    name: 'quorate_prefix_quota_refusals_total',
    kind: 'counter',
    labels: ['quota'],
    help: 'Writes that the quota has refused. Every member counts all of them.',
    read: ({ replica: { store } }) =>
      store.quotas.list().map(({ prefix }) => ({
        labels: { quota: quotaId(prefix) },
        value: store.quotas.refusalsOf(prefix),
      })),
  },
];

function byResource(
  { replica }: Sources,
  valuesOf: (quota: Quota) => readonly [bytes: number | undefined, keys: number | undefined],
): Sample[] {
  return replica.store.quotas.list().flatMap((each) => {
    const quota = quotaId(each.prefix);
    const [bytes, keys] = valuesOf(each);
    return [...present(bytes, { quota, resource: 'bytes' }), ...present(keys, { quota, resource: 'keys' })];
  });
}

function present(value: number | undefined, labels: Readonly<Record<string, string>>): Sample[] {
  return value === undefined ? [] : [{ labels, value }];
}
