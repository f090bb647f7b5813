import { clusterService, type Member as MemberEntry } from '@quorate/protocol';
import { type Configuration, type MemberId, toMemberId } from '@quorate/raft';
import type { MembershipChange, MembershipOutcome } from '@quorate/replica';
import { ApiError } from '../errors/api-error.ts';
import { type HandledMethod, unary } from '../method.ts';
import type { CallContext } from '../calls/call-context.ts';
import { replicaFailure } from '../errors/error-table.ts';
import { headerAt, type Member } from '../member.ts';

/** Returns the URL of a peer in the form in which URLs are compared, or null if it is malformed. */
export type NormalizeUrl = (url: string) => string | null;

/** etcd's Cluster service. It lists and changes the members. */
export function clusterMethods(member: Member, normalize: NormalizeUrl): readonly HandledMethod[] {
  const { methods } = clusterService;
  const change = async (change: MembershipChange, context: CallContext): Promise<MembershipOutcome> =>
    member.changeMembership([change], context);
  return [
    unary(methods.memberList, async (request, context) => {
      if (request.linearizable) await member.linearize(context);
      return {
        header: headerAt(member, 0),
        members: listMembers(member, member.status().configuration),
      };
    }),
    unary(methods.memberAdd, async (request, context) => {
      const peerUrls = parsePeerUrls(request.peerURLs, normalize);
      // A member publishes its name when it has started.
      const add = { kind: 'add', name: '', peerUrls, becomesVoter: !request.isLearner } as const;
      const { added, configuration } = await change(add, context);
      const members = listMembers(member, configuration);
      const entry = members.find(({ ID }) => ID === added[0]);
      return {
        header: headerAt(member, 0),
        // Like etcd, answer with the role that was requested. `members` shows the present role: learner until it has
        // caught up.
        member: entry === undefined ? undefined : { ...entry, isLearner: request.isLearner },
        members,
      };
    }),
    unary(methods.memberRemove, async ({ ID }, context) =>
      answer(member, await change({ kind: 'remove', id: existing(ID) }, context)),
    ),
    unary(methods.memberUpdate, async ({ ID, peerURLs }, context) => {
      const peerUrls = parsePeerUrls(peerURLs, normalize);
      return answer(member, await change({ kind: 'update-peer-urls', id: existing(ID), peerUrls }, context));
    }),
    unary(methods.memberPromote, async ({ ID }, context) =>
      answer(member, await change({ kind: 'promote', id: existing(ID) }, context)),
    ),
  ];
}

function answer(member: Member, { configuration }: MembershipOutcome) {
  return { header: headerAt(member, 0), members: listMembers(member, configuration) };
}

function existing(id: bigint): MemberId {
  if (id === 0n) throw replicaFailure('member-not-found');
  return toMemberId(id);
}

function parsePeerUrls(urls: readonly string[], normalize: NormalizeUrl): readonly string[] {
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
      // A founding member has a name from the start. An added one has none until it starts, which shows clients that it
      // never has.
      name: published?.name ?? name,
      peerURLs: [...peerUrls],
      clientURLs: [...(published?.clientUrls ?? [])],
      isLearner: configuration.learners.includes(id),
    };
  });
}
