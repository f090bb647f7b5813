import {
  type CallOptions,
  type MemberStatus,
  parseEndpoint,
  type QuorateClient,
  QuorateError,
  type QuorateErrorCode,
} from '@quorate/client';
import { notJoinedReason } from '@quorate/text/findings';
import { CliError } from '../cli-error.ts';
import { type ConnectionOptions, secretFileOf } from '../connection/connection.ts';
import { isProtectedMode } from '../connection/denial.ts';
import { type LocatedMember, locateMembers } from '../connection/located-member.ts';
import { exitCodeOf } from '../exit-code.ts';
import type { Invocation } from '../invocation.ts';
import { secretAdvice, waitingAdvice } from './running-advice.ts';

/** What answers at an address. */
export type Answer = {
  /** The name of the member that should be there, or else the address. */
  readonly name: string;
  readonly status: MemberStatus | null;
  /** The members that it knows. Absent if it did not tell. */
  readonly memberIds?: readonly bigint[];
  /** Why a part of the answer is missing, or null. */
  readonly problem: string | null;
  /** The code of that problem, if it is an error of the client. */
  readonly code?: QuorateErrorCode;
};

export type SurveyedMember<Detail> = LocatedMember & Detailed<Detail>;
type Detailed<Detail> = Answer & { readonly detail: Detail | null };

type Question<Detail> = (client: QuorateClient, endpoint: string) => Promise<Detail>;

/** Asks each address through a client of its own, because one client refuses the answers of a second cluster. */
export class Survey {
  readonly #cli: Invocation;
  readonly #options: ConnectionOptions;
  readonly #call: CallOptions;

  constructor(cli: Invocation, options: ConnectionOptions, call: CallOptions) {
    this.#cli = cli;
    this.#options = options;
    this.#call = call;
  }

  /** Asks every member, with `question` too. `others` are the given endpoints that no member advertises. */
  async all<Detail>(
    question: Question<Detail>,
  ): Promise<{ members: SurveyedMember<Detail>[]; others: Answer[] }> {
    const options = this.#cli.withDefaults(this.#options);
    const { located, given } = await this.#cli.request(this.#options, async (client) => ({
      located: await locateMembers(client, this.#call, options).catch((error: unknown) => {
        throw error instanceof QuorateError ? this.#withCause(error) : error;
      }),
      given: client.endpoints,
    }));
    const advertised = new Set(located.map(({ endpoint }) => endpoint && addressOf(endpoint)));
    const unlisted = given.filter((endpoint) => !advertised.has(addressOf(endpoint)));
    const [members, others] = await Promise.all([
      Promise.all(located.map(async (member) => ({ ...member, ...(await this.one(member, question)) }))),
      Promise.all(
        unlisted.map((endpoint) => this.one({ name: addressOf(endpoint), endpoint, problem: null })),
      ),
    ]);
    return { members, others };
  }

  async one<Detail>(
    { name, endpoint, problem }: Omit<LocatedMember, 'member'>,
    question?: Question<Detail>,
  ): Promise<Detailed<Detail>> {
    let answer: Answer = { name, status: null, problem };
    if (endpoint === null) return { ...answer, detail: null };
    try {
      await using client = await this.#cli.open({ ...this.#options, endpoints: endpoint });
      const status = await client.status(endpoint, this.#call);
      answer = { ...answer, status, ...(await this.#memberIds(client)) };
      return { ...answer, detail: (await question?.(client, endpoint)) ?? null };
    } catch (error) {
      if (!(error instanceof QuorateError) && !(error instanceof CliError)) throw error;
      // The member runs. Counting it as silent would advise replacing it, or recovering the cluster.
      if (isProtectedMode(error)) throw new CliError(`${name}: ${error.message}`, { cause: error });
      if (error instanceof CliError) return { ...answer, detail: null, problem: error.message };
      return { ...answer, detail: null, problem: this.#withCause(error).message, code: error.code };
    }
  }

  /** Whether the command shows a certificate from a cluster secret. */
  get usesSecret(): boolean {
    return secretFileOf(this.#options, this.#cli.context) !== undefined && this.#options.cert === undefined;
  }

  /** The client knows nothing of cluster secrets, and its hints assume that a member which refuses does not run. */
  #withCause(cause: QuorateError): QuorateError | CliError {
    const details = { cause, exitCode: exitCodeOf(cause) };
    if (notJoinedReason(cause.message) !== null)
      return new CliError(cause.message, { ...details, hint: waitingAdvice });
    if (!this.usesSecret || (cause.code !== 'unknown-authority' && cause.code !== 'certificate-required'))
      return cause;
    const message = `${cause.message}: it has another cluster secret than this command, or one of the two has missed a step of a rotation`;
    return new CliError(message, { ...details, hint: secretAdvice });
  }

  async #memberIds(client: QuorateClient): Promise<Pick<Answer, 'memberIds'>> {
    try {
      const members = await client.members({ ...this.#call, serializable: true });
      // A member that is joining knows none yet.
      return members.length === 0 ? {} : { memberIds: members.map(({ id }) => id) };
    } catch (error) {
      // A learner may refuse this call, and its other answers still count.
      if (!(error instanceof QuorateError)) throw error;
      return {};
    }
  }
}

/** `host:port` */
export function addressOf(url: string): string {
  try {
    return parseEndpoint(url).address;
  } catch {
    // A member may advertise a URL that this client cannot use: print it unchanged.
    return url;
  }
}
