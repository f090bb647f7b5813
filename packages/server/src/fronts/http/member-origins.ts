import type { FrontContext } from '../front.ts';

/** The origin of a member's console, such as `https://10.0.0.1:2379`. */
export type MemberOrigin = { readonly name: string; readonly origin: string; readonly isLearner: boolean };

/** The origins that a content security policy can name. A policy has no syntax for IPv6 addresses. */
const plainOrigin = /^https?:\/\/[a-z0-9.-]+(:\d+)?$/;

/** The origins of the client URLs that the current members advertise. */
export function memberOrigins(member: FrontContext['member']): readonly MemberOrigin[] {
  const { addresses, learners } = member.status().configuration;
  const published = member.store.memberAttributes();
  return addresses.flatMap(({ id }) => {
    const { name = '', clientUrls = [] } = published.get(id) ?? {};
    return clientUrls
      .map((url) => ({ name, origin: URL.parse(url)?.origin ?? '', isLearner: learners.includes(id) }))
      .filter(({ origin }) => plainOrigin.test(origin));
  });
}
