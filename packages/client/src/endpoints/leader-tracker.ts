import { maintenanceService, type ResponseHeader, type StatusResponse } from '@quorate/protocol';
import type { Settings } from '../client-options.ts';
import { areDifferent, noHistory } from './cluster-guard.ts';
import type { EndpointSet, Route } from './endpoint-set.ts';
import { askOnce } from '../transport/ask-once.ts';
import { inBackground } from '../diagnostics/call-context.ts';

/** The shortest interval between two searches for the leader, and the timeout of one status request. */
const searchIntervalMs = 1_000;
const statusTimeoutMs = 1_000;

/**
 * Remembers the endpoint of the leader. This only saves time, because any member forwards requests to the leader.
 *
 * Every answer has the id and the term of the member that sent it. A higher term means that there may be a new leader.
 * The tracker then searches for the leader with `Status` requests. Calls do not wait for the search.
 */
export class LeaderTracker {
  readonly #endpoints: EndpointSet;
  readonly #settings: Settings;
  #term = 0;
  /** The timeline to which `#term` belongs. */
  #timeline = noHistory;
  #leader: Route | null = null;
  #search: Promise<void> | null = null;
  #nextSearchMs = Number.NEGATIVE_INFINITY;
  #closed = false;

  constructor(endpoints: EndpointSet, settings: Settings) {
    this.#endpoints = endpoints;
    this.#settings = settings;
  }

  /** The leader's endpoint, or null if it is not known yet. May start a search. */
  route(): Route | null {
    if (this.#leader?.isRetired === true) this.#leader = null;
    if (this.#leader === null && this.#mayMatter()) this.#beginSearch();
    return this.#leader;
  }

  /** Reads the member's id and term from an answer. */
  observe(route: Route, response: object): void {
    const header = (response as { header?: ResponseHeader }).header;
    if (header === undefined) return;
    const isForeign = areDifferent(header, this.#settings.login);
    route.health.noteMember(isForeign ? 0n : header.memberId);
    if (isForeign) return;
    if (header.revision > 0) this.#endpoints.lastSeen = header;
    const isOtherTimeline = areDifferent(header, this.#timeline);
    if (header.clusterId !== 0n) this.#timeline = header;
    if (!isOtherTimeline && header.raftTerm <= this.#term) return;
    this.#term = header.raftTerm;
    this.#leader = null;
  }

  /** Called when an endpoint does not answer. Forgets the leader if that endpoint is the leader's. */
  lost(route: Route): void {
    if (this.#leader === route) this.#leader = null;
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#search;
  }

  #mayMatter(): boolean {
    return this.#settings.preferLeader && this.#endpoints.routes.length > 1 && !this.#closed;
  }

  #beginSearch(): void {
    const nowMs = this.#settings.clock.nowMs();
    if (this.#search !== null || nowMs < this.#nextSearchMs) return;
    this.#nextSearchMs = nowMs + searchIntervalMs;
    this.#search = inBackground('discovery', this.#find.bind(this)).finally(() => {
      this.#search = null;
    });
  }

  /** Asks one member after the other for the leader's id, until the endpoint with that id is known. */
  async #find(): Promise<void> {
    for (const route of this.#endpoints.routes) {
      if (this.#closed) return;
      // Skip an endpoint that has just failed or is late: asking it would cost time, and it is unlikely to be the
      // leader.
      if (!route.health.takesCalls(this.#settings.clock.nowMs())) continue;
      const status = await this.#status(route);
      if (status === null || status.header === undefined) continue;
      this.observe(route, status);
      if (status.leader === 0n || status.raftTerm < this.#term) continue;
      const leader = this.#endpoints.routes.find(({ health }) => health.memberId === status.leader);
      if (leader !== undefined) {
        this.#leader = leader;
        return;
      }
    }
  }

  async #status(route: Route): Promise<StatusResponse | null> {
    if (!route.connection.isReady) {
      const connected = await route.connection.connect(this.#settings.connectTimeoutMs, undefined);
      if (connected !== 'ready') return null;
    }
    return askOnce(route.connection, maintenanceService.methods.status, {}, statusTimeoutMs);
  }
}
