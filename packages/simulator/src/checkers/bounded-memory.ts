import type { Input, Output, RaftCore } from '@quorate/raft';
import type { ReplicaMeasures } from '@quorate/replica';
import type { MemberIdentity, Report, RunObserver } from '../cluster/run-observer.ts';
import type { PlanLimits } from '../plan/plan.ts';

/** The queues that are checked. */
type QueueLengths = Pick<ReplicaMeasures, 'pendingWrites' | 'pendingReads' | 'inputs' | 'unwrittenBytes'>;

/** Checks that no queue of a member grows beyond its limit. */
export class BoundedMemory implements RunObserver {
  readonly #report: Report;
  readonly #limits: PlanLimits;
  readonly #inputQueueMax: number;
  readonly #uncommitted = new Map<number, { readonly term: number; readonly bytes: number }>();

  constructor(report: Report, limits: PlanLimits, inputQueueMax: number) {
    this.#report = report;
    this.#limits = limits;
    this.#inputQueueMax = inputQueueMax;
  }

  coreStepped(member: MemberIdentity, core: RaftCore, _input: Input, _output: Output): void {
    const { role, applying, forwardedReads } = core.state;
    const limits = this.#limits;
    this.#hold(member, 'entries being applied', applying.entries, limits.applyMaxEntries);
    this.#hold(member, 'forwarded reads', forwardedReads.size, limits.pendingReadsMax);
    if (role.kind === 'leader') {
      this.#hold(member, 'reads waiting for an index', role.rounds.pendingReads, limits.pendingReadsMax);
      this.#checkUncommitted(member, core, role.uncommittedBytes);
      for (const progress of role.peers.values()) {
        this.#hold(
          member,
          'appends in flight to one peer',
          progress.inflight.length,
          limits.inflightMaxMessages ?? Number.POSITIVE_INFINITY,
        );
      }
    }
  }

  /**
   * A new leader may have more uncommitted bytes than the limit, from earlier leaders, but must not add any. A command
   * that is larger than the limit is appended when there is no other.
   */
  #checkUncommitted(member: MemberIdentity, { state }: RaftCore, bytes: number): void {
    const before = this.#uncommitted.get(member.host);
    const { uncommittedMaxBytes } = this.#limits;
    if (before?.term === state.term && bytes > before.bytes && bytes > uncommittedMaxBytes) {
      const commands = state.log.cache.filter(
        ({ kind, index }) => kind === 'command' && index > state.commit,
      );
      if (commands.length > 1) this.#hold(member, 'uncommitted bytes', bytes, uncommittedMaxBytes);
    }
    this.#uncommitted.set(member.host, { term: state.term, bytes });
  }

  /** Checks the queues outside of the core. */
  observeBacklog(member: MemberIdentity, backlog: QueueLengths): void {
    this.#hold(member, 'unanswered writes', backlog.pendingWrites, this.#limits.pendingProposalsMax);
    this.#hold(member, 'unanswered reads', backlog.pendingReads, this.#limits.pendingReadsMax);
    // Inputs of the member itself, such as the end of a write, are never dropped, but there are few of them.
    this.#hold(member, 'inputs', backlog.inputs, this.#inputQueueMax + 16);
  }

  #hold(member: MemberIdentity, what: string, count: number, max: number): void {
    if (count > max) {
      this.#report({
        property: 'bounded-memory',
        explanation: `${member.name} has ${count} ${what}, but at most ${max} are allowed`,
      });
    }
  }
}
