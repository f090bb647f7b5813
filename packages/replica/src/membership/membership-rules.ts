import { sameUrl } from '@quorate/text';
import type { Configuration, MemberAddress, MemberId } from '@quorate/raft';
import { ReplicaError } from '../replica-error.ts';
import type { MembershipChange, MembershipLimits } from '../peers/membership-change.ts';

/** What the leader knows about the cluster when it checks a membership change. */
export type ClusterView = {
  /** The present configuration, which is committed and not joint. */
  readonly configuration: Configuration;
  /**
   * Whether the leader has received a message from the member within an election timeout. Always true for the leader
   * itself. The leader checks a change of voters once more just before proposing it. In that final check, a member is
   * active only if it has also just answered a ping (`RollCall`).
   */
  readonly isActive: (id: MemberId) => boolean;
  /** Whether the member has ever run. */
  readonly isStarted: (id: MemberId) => boolean;
  /**
   * Whether the member's log is so close to the leader's log that making the member a voter would not delay commits.
   */
  readonly isInSync: (id: MemberId) => boolean;
  readonly limits: MembershipLimits;
  /** Makes an unused member id. */
  readonly newId: () => MemberId;
};

/**
 * The planned result of a change: the new configuration, and the ids of the added members. The configuration is joint
 * if more than one member gains or loses its vote (Raft, section 6).
 */
export type ChangePlan = { readonly configuration: Configuration; readonly added: readonly MemberId[] };

/**
 * Computes the configuration after all changes. Throws a ReplicaError if one of them is invalid, or if the cluster
 * would lose its majority.
 */
export function planChange(changes: readonly MembershipChange[], view: ClusterView): ChangePlan {
  const draft = new Draft(view.configuration);
  const added: MemberId[] = [];
  for (const change of changes) {
    switch (change.kind) {
      case 'add':
        added.push(addMember(draft, change, view));
        break;
      case 'remove':
        draft.addressOf(change.id);
        draft.remove(change.id);
        break;
      case 'update-peer-urls': {
        const address = draft.addressOf(change.id);
        checkUrls(draft, change.peerUrls, change.id);
        draft.setAddress({ ...address, peerUrls: change.peerUrls });
        break;
      }
      case 'promote':
        promote(draft, change.id, view);
        break;
    }
  }
  const configuration = draft.finish();
  checkVoters(view, configuration.voters);
  return { configuration, added };
}

/**
 * Plans the first step of a removal: demotes the `leaving` voters to learners. As learners they still learn the outcome
 * of their pending writes, but accept no new ones. Returns null if too few of the remaining voters are running to form
 * a quorum.
 *
 * The second step is the removal itself. The leader tracks that pending step only in memory, so a new leader would not
 * perform it. The planned configuration therefore marks the demoted members with `becomesVoter`. If the removal is not
 * completed, that mark makes a leader promote them again. The current leader does not promote them between the two
 * steps, because automatic promotion is suspended while a membership change is in progress.
 */
export function planDemotion(leaving: readonly MemberId[], view: ClusterView): ChangePlan | null {
  const draft = new Draft(view.configuration);
  for (const id of leaving) {
    draft.voters.delete(id);
    draft.learners.add(id);
    draft.setAddress({ ...draft.addressOf(id), becomesVoter: true });
  }
  const configuration = draft.finish();
  try {
    checkVoters(view, configuration.voters);
  } catch (error) {
    if (error instanceof ReplicaError) {
      return null;
    }
    throw error;
  }
  return { configuration, added: [] };
}

/**
 * Plans the promotion of the first learner that is marked with `becomesVoter` and has caught up. Returns null if
 * there is no such learner, or if `planChange` refuses its promotion.
 */
export function duePromotion(view: ClusterView): ChangePlan | null {
  const due = view.configuration.addresses.find(
    ({ id, becomesVoter }) => becomesVoter === true && view.isInSync(id),
  );
  if (due === undefined) {
    return null;
  }
  try {
    return planChange([{ kind: 'promote', id: due.id }], view);
  } catch (error) {
    if (error instanceof ReplicaError) {
      return null; // Try again when more voters run.
    }
    throw error;
  }
}

/** Whether `voters` differs from the voters of the configuration. */
export function changesVoters({ voters: before }: Configuration, voters: readonly MemberId[]): boolean {
  return voters.length !== before.length || voters.some((id) => !before.includes(id));
}

function addMember(
  draft: Draft,
  change: MembershipChange & { readonly kind: 'add' },
  { configuration, limits, newId }: ClusterView,
): MemberId {
  const { name, peerUrls, becomesVoter } = change;
  checkUrls(draft, peerUrls, null);
  if (name !== '' && draft.addresses.some((address) => address.name === name)) {
    throw new ReplicaError(
      'member-exists',
      `there is a member called ${name} already: choose another name, or remove that member first`,
    );
  }
  const waiting = draft.addresses.filter((address) => address.becomesVoter === true).length;
  if (becomesVoter && draft.voters.size + waiting >= limits.votersMax) {
    throw new ReplicaError(
      'too-many-members',
      `a cluster has at most ${limits.votersMax} voters: remove one first, or add a learner`,
    );
  }
  // A cluster may already have more learners than the limit allows. Data that began in format 5 or lower can have some
  // from an interrupted removal. So allow as many learners as there were before this change. Otherwise even a request
  // that removes one learner and adds its replacement would be refused.
  const before =
    configuration.learners.length - configuration.addresses.filter((one) => one.becomesVoter === true).length;
  if (!becomesVoter && draft.learners.size - waiting >= Math.max(limits.learnersMax, before)) {
    throw new ReplicaError(
      'too-many-learners',
      `a cluster has at most ${limits.learnersMax} learner${limits.learnersMax === 1 ? '' : 's'}: promote or remove learners first`,
    );
  }
  const id = newId();
  draft.learners.add(id);
  draft.setAddress(becomesVoter ? { id, name, peerUrls, becomesVoter } : { id, name, peerUrls });
  return id;
}

function promote(draft: Draft, id: MemberId, view: ClusterView): void {
  const { becomesVoter: _promoted, ...address } = draft.addressOf(id);
  if (!draft.learners.has(id)) {
    throw new ReplicaError('not-a-learner', 'the member has a vote already');
  }
  if (!view.isInSync(id)) {
    throw new ReplicaError(
      'learner-not-in-sync',
      'the learner has not caught up with the leader: see to it that it runs, and try again later',
    );
  }
  if (draft.voters.size >= view.limits.votersMax) {
    throw new ReplicaError('too-many-members', `a cluster has at most ${view.limits.votersMax} voters`);
  }
  draft.learners.delete(id);
  draft.voters.add(id);
  draft.setAddress(address);
}

function checkUrls(draft: Draft, peerUrls: readonly string[], owner: MemberId | null): void {
  for (const address of draft.addresses) {
    const shared = address.peerUrls.find(
      (url) => address.id !== owner && peerUrls.some((each) => sameUrl(each, url)),
    );
    if (shared !== undefined) {
      throw new ReplicaError(
        'peer-url-exists',
        `${shared} belongs to member ${address.id.toString(16)} already: remove that member first, or give another URL`,
      );
    }
  }
}

/**
 * Throws a ReplicaError unless a majority of the proposed `voters` have started and are active. Skips the check if the
 * set of voters does not change. A voter that is down does not count towards that majority, because it may never
 * return. The voters being removed need not be running.
 */
function checkVoters({ configuration, isStarted, isActive }: ClusterView, voters: readonly MemberId[]): void {
  if (!changesVoters(configuration, voters)) {
    return;
  }
  const needed = Math.floor(voters.length / 2) + 1;
  const started = voters.filter((id) => isStarted(id)).length;
  if (voters.length === 0 || started < needed) {
    throw new ReplicaError(
      'not-enough-started-members',
      voters.length === 0
        ? 'the last voter cannot be removed'
        : `of the ${voters.length} voters afterwards ${started} have started, and ${needed} are needed: start the others first`,
    );
  }
  const active = voters.filter((id) => isActive(id)).length;
  if (active < needed) {
    throw new ReplicaError(
      'unhealthy-cluster',
      `of the ${voters.length} voters afterwards ${active} run now, and ${needed} are needed: bring the others back first, or remove those that are gone`,
    );
  }
}

/** A mutable copy of a configuration, to which the changes of one request are applied. */
class Draft {
  readonly voters: Set<MemberId>;
  readonly learners: Set<MemberId>;
  readonly #before: Configuration;
  readonly #byId: Map<MemberId, MemberAddress>;

  constructor(configuration: Configuration) {
    this.#before = configuration;
    this.voters = new Set(configuration.voters);
    this.learners = new Set(configuration.learners);
    this.#byId = new Map(configuration.addresses.map((address) => [address.id, address]));
  }

  get addresses(): readonly MemberAddress[] {
    return [...this.#byId.values()];
  }

  addressOf(id: MemberId): MemberAddress {
    const address = this.#byId.get(id);
    if (address === undefined) {
      throw new ReplicaError(
        'member-not-found',
        `there is no member ${id.toString(16)}: see the list of members`,
      );
    }
    return address;
  }

  setAddress(address: MemberAddress): void {
    this.#byId.set(address.id, address);
  }

  remove(id: MemberId): void {
    this.voters.delete(id);
    this.learners.delete(id);
    this.#byId.delete(id);
  }

  /**
   * Builds the new configuration. It is joint if more than one member gains or loses its vote. With at most one such
   * member, every old majority overlaps every new majority, so no joint phase is needed.
   */
  finish(): Configuration {
    const voters = sorted(this.voters);
    const learners = sorted(this.learners);
    const changed = new Set(voters).symmetricDifference(new Set(this.#before.voters));
    const isJoint = changed.size > 1;
    const byId = new Map(this.#byId);
    if (isJoint) {
      // Keep the addresses of removed voters, because they still vote until the joint phase ends.
      const leaving = this.#before.addresses.filter(({ id }) => changed.has(id) && !byId.has(id));
      for (const address of leaving) {
        byId.set(address.id, address);
      }
    }
    const outgoingVoters = isJoint ? this.#before.voters : [];
    return {
      voters,
      outgoingVoters,
      learners: learners.filter((id) => !outgoingVoters.includes(id)),
      learnersNext: learners.filter((id) => outgoingVoters.includes(id)),
      addresses: sorted(byId.keys()).flatMap((id) => byId.get(id) ?? []),
    };
  }
}

function sorted(ids: Iterable<MemberId>): MemberId[] {
  return [...ids].sort((left, right) => (left < right ? -1 : left > right ? 1 : 0));
}
