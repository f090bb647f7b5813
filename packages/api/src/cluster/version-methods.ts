import { type MemberVersions, versionsService } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { unary, type Method } from '../method.ts';
import { administers, describesMember } from '../rules.ts';
import type { Member } from '../member.ts';

const { methods } = versionsService;

/** Quorate's own Versions service, which shows and raises the cluster version. */
export const versionMethods: readonly Method[] = [
  unary({
    rpc: methods.get,
    ...describesMember,
    routes: ['/v3/quorate/versions/get'],
    handle: async ({ member }, { linearizable }, context) => {
      if (linearizable) await member.linearize(context, () => []);
      const members = await askMembers(member, context);
      const { current, policy } = member.clusterVersion;
      const version4EndRevision = member.store.versions?.version4EndRevision ?? 0;
      return {
        clusterVersion: current,
        members,
        delayMs: policy.delayMs,
        isNilext: member.fastWrites.isOn === true,
        ...(version4EndRevision > 0 && { version4EndRevision }),
      };
    },
  }),
  unary({
    rpc: methods.raise,
    ...administers,
    routes: ['/v3/quorate/versions/raise'],
    handle: async ({ member }, _request, context) => ({
      clusterVersion: await member.clusterVersion.raise(context),
    }),
  }),
];

async function askMembers(member: Member, call: Call): Promise<MemberVersions[]> {
  const asked = await member.clusterVersion.members(call);
  const published = member.store.memberAttributes();
  const { addresses } = member.status().configuration;
  return asked
    .map(({ id, announced }) => ({
      id,
      name: published.get(id)?.name ?? addresses.find((address) => address.id === id)?.name ?? '',
      release: announced?.release ?? '',
      versionMax: announced?.versionMax ?? 0,
      isHolding: announced?.isHolding ?? false,
    }))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1));
}
