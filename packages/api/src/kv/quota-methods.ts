import { toKey } from '@quorate/kv';
import { QuotaChange, quotasService, quotasVersion } from '@quorate/protocol';
import { replicaFailure } from '../errors/error-table.ts';
import { execute } from '../execute.ts';
import { currentHeader } from '../member.ts';
import { type Method, unary } from '../method.ts';
import { changesData, readsData, root } from '../rules.ts';

const { methods } = quotasService;

/** Quorate's own Quotas service. Below its cluster version, every method fails with `cluster-version-too-low`. */
export const quotaMethods: readonly Method[] = [
  unary({
    rpc: methods.set,
    ...changesData,
    access: root,
    routes: ['/v3/quorate/quotas/set'],
    handle: async ({ member }, { prefix, maxBytes, maxKeys }, context) => {
      const quotaChange = QuotaChange.create({ prefix, maxBytes, maxKeys });
      await execute(member, { $case: 'quotaChange', quotaChange }, context);
      return { header: currentHeader(member) };
    },
  }),
  unary({
    rpc: methods.remove,
    ...changesData,
    access: root,
    routes: ['/v3/quorate/quotas/remove'],
    handle: async ({ member }, { prefix }, context) => {
      const quotaChange = QuotaChange.create({ prefix, removes: true });
      const { existed } = await execute(member, { $case: 'quotaChange', quotaChange }, context);
      return { header: currentHeader(member), removed: existed };
    },
  }),
  unary({
    rpc: methods.list,
    ...readsData,
    routes: ['/v3/quorate/quotas/list'],
    handle: async ({ member }, request, context) => {
      await member.linearize(context);
      const { store, clusterVersion } = member;
      // A store that installs a snapshot is empty meanwhile. This call throws `installing` then.
      store.resolveRevision(0);
      if (clusterVersion.current < quotasVersion) throw replicaFailure('cluster-version-too-low');
      const below = toKey(request.prefix);
      const readable = store.quotas.list(store.auth.rightsOf(context.author));
      const quotas = readable.filter(({ prefix }) => toKey(prefix).startsWith(below));
      return { header: currentHeader(member), quotas };
    },
  }),
];
