import { clusterService, type Member as MemberEntry } from '@quorate/protocol';
import { type Configuration, type MemberId, toMemberId } from '@quorate/raft';
import type { MembershipChange } from '@quorate/replica';
import { ApiError } from '../errors/api-error.ts';
import { unary, type MemberParts, type Method } from '../method.ts';
import { administers, describesMember, userAnytime } from '../rules.ts';
import { catchUpWithoutData } from '../catch-up.ts';
import type { CallContext } from '../calls/call-context.ts';
import { replicaFailure } from '../errors/error-table.ts';
import { headerAt, type Member } from '../member.ts';

type NormalizeUrl = (url: string) => string | null;

export type ClusterParts = MemberParts & {
  /** Returns the normalized form in which URLs are compared, or null if the URL is malformed. Default: no change. */
  readonly normalizePeerUrl?: NormalizeUrl;
};

const { methods } = clusterService;

/** etcd's Cluster service. It lists and changes the members. */
export const clusterMethods: readonly Method<ClusterParts>[] = [
  unary({
    rpc: methods.memberList,
    ...describesMember,
    access: { ...userAnytime, takesAnyCertificate: true },
    learner: 'refuses',
    starting: 'serves-without-leader',
    routes: ['/v3/cluster/member/list'],
    handle: async ({ member }, request, context) => {
      // Removing a member can end the STALE alarm, and begins with this list. So the list must work during the alarm.
      if (request.linearizable) await catchUpWithoutData(member, context);
      return {
        header: headerAt(member, 0),
        members: listMembers(member, member.status().configuration),
      };
    },
  }),
  unary({
    rpc: methods.memberAdd,
    ...administers,
    routes: ['/v3/cluster/member/add'],
    handle: async ({ member, normalizePeerUrl }, request, context) => {
      const peerUrls = parsePeerUrls(request.peerURLs, normalizePeerUrl);
      // A member publishes its name when it has started.
      const add = { kind: 'add', name: '', peerUrls, becomesVoter: !request.isLearner } as const;
      const { added, configuration } = await member.changeMembership([add], context);
      const members = listMembers(member, configuration);
      const entry = members.find(({ ID }) => ID === added[0]);
      return {
        header: headerAt(member, 0),
        // Like etcd, answer with the role that was requested. `members` shows the current role: the new member is a
        // learner until it has caught up.
        member: entry === undefined ? undefined : { ...entry, isLearner: request.isLearner },
        members,
      };
    },
  }),
  unary({
    rpc: methods.memberRemove,
    ...administers,
    unraised: 'serves',
    routes: ['/v3/cluster/member/remove'],
    handle: async ({ member }, { ID }, context) =>
      change(member, { kind: 'remove', id: existing(ID) }, context),
  }),
  unary({
    rpc: methods.memberUpdate,
    ...administers,
    unraised: 'serves',
    routes: ['/v3/cluster/member/update'],
    handle: async ({ member, normalizePeerUrl }, { ID, peerURLs }, context) => {
      const peerUrls = parsePeerUrls(peerURLs, normalizePeerUrl);
      return change(member, { kind: 'update-peer-urls', id: existing(ID), peerUrls }, context);
    },
  }),
  unary({
    rpc: methods.memberPromote,
    ...administers,
    routes: ['/v3/cluster/member/promote'],
    handle: async ({ member }, { ID }, context) =>
      change(member, { kind: 'promote', id: existing(ID) }, context),
  }),
];

async function change(member: Member, wanted: MembershipChange, context: CallContext) {
  const { configuration } = await member.changeMembership([wanted], context);
  return { header: headerAt(member, 0), members: listMembers(member, configuration) };
}

function existing(id: bigint): MemberId {
  if (id === 0n) throw replicaFailure('member-not-found');
  return toMemberId(id);
}

function parsePeerUrls(urls: readonly string[], normalize: NormalizeUrl = String): readonly string[] {
  const parsed = new Set(urls.flatMap((url) => normalize(url) ?? []));
  if (parsed.size > 0 && parsed.size === urls.length) return [...parsed];
  throw new ApiError('invalid-argument', 'etcdserver: given member URLs are invalid', 'none');
}

function listMembers(member: Member, configuration: Configuration): MemberEntry[] {
  const attributes = member.store.memberAttributes();
  return configuration.addresses.map(({ id, name, peerUrls }) => {
    const published = attributes.get(id);
    return {
      ID: id,
      // An initial member has a name from the start. An added member has no name until it starts, so an empty name
      // tells clients that the member has never run.
      name: published?.name ?? name,
      peerURLs: [...peerUrls],
      clientURLs: [...(published?.clientUrls ?? [])],
      isLearner: configuration.learners.includes(id),
    };
  });
}
