import type { ClientsReport, ClientsRequest, MemberState } from '@quorate/protocol';
import type { Feature, PeerAnswers } from '../driver/feature.ts';
import { ReplicaError } from '../replica-error.ts';

/** Provides the state that a member reports to its peers. */
export interface ReportSource {
  /** Returns the state with the latest `samples` samples. Never rejects. */
  state(samples: number): Promise<MemberState>;
  /** Lists this member's own clients. Never rejects. */
  clients(request: ClientsRequest): Promise<ClientsReport>;
}

/** Answers peers that ask for this member's state. */
export class Reports implements Feature {
  /** Null until the host of the member has set it. */
  source: ReportSource | null = null;

  readonly answers: PeerAnswers = {
    report: async ({ samples }) => ({ type: 'report', state: await this.#started().state(samples) }),
    clients: async ({ request }) => ({ type: 'clients', report: await this.#started().clients(request) }),
  };

  #started(): ReportSource {
    if (this.source === null) throw new ReplicaError('stopped', 'the member is starting');
    return this.source;
  }
}
