import { MalformedValue } from './configuration-error.ts';
import { isLocal, parseAdvertisedUrl, parseUrl } from './network-address.ts';
import { memberName, scalarText, type ValueType } from './value-type.ts';

/** One member in `initial-cluster`. */
export type InitialMember = { readonly name: string; readonly peerUrl: string };

/** The maximum number of initial members. More than nine voters make writes slower and hardly safer. */
export const initialMembersMax = 9;

/**
 * The members of a new cluster, such as `n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380`. A file may have a map from
 * name to URL instead. As in etcd, a name may have several URLs. Sorted by name, and then with the best URL first, so
 * that every member gets the same list.
 */
export const initialMemberList: ValueType<readonly InitialMember[]> = {
  description: '`NAME=URL` for each member, separated by commas; in a file also a map from name to URL',
  placeholder: 'NAME=URL,...',
  parseText: (value) =>
    checked(
      value
        .split(',')
        .filter((part) => part.trim() !== '')
        .map((part) => {
          const separator = part.indexOf('=');
          if (separator < 0) {
            throw new MalformedValue(
              `"${part.trim()}" is not NAME=URL; write n1=http://127.0.0.1:2380,n2=...`,
            );
          }
          return parseMember(part.slice(0, separator), part.slice(separator + 1));
        }),
    ),
  parseFileValue: (value) => {
    if (!(value instanceof Map)) return initialMemberList.parseText(scalarText(value));
    return checked([...value].map(([name, url]) => parseMember(scalarText(name), scalarText(url))));
  },
  format: (members) => members.map((member) => `${member.name}=${member.peerUrl}`).join(','),
};

function parseMember(name: string, url: string): InitialMember {
  return { name: memberName.parseText(name.trim()), peerUrl: parseAdvertisedUrl(url.trim()) };
}

/** Keeps only each member's best URL, which is the only URL that its peers connect to. */
export function withOneUrlEach(members: readonly InitialMember[]): readonly InitialMember[] {
  return members.filter(({ name }, position) => members[position - 1]?.name !== name);
}

/** Orders the URLs of one member: those that other hosts can reach come first, and among them those with TLS. */
export function bestUrlFirst(left: string, right: string): number {
  const rank = (url: string): number => 2 * Number(isLocal(parseUrl(url))) + Number(!parseUrl(url).isSecure);
  return rank(left) - rank(right) || (left < right ? -1 : 1);
}

function checked(members: readonly InitialMember[]): readonly InitialMember[] {
  const byUrl = new Map<string, InitialMember>();
  for (const member of members) {
    const other = byUrl.get(member.peerUrl);
    if (other !== undefined && other.name !== member.name) {
      throw new MalformedValue(
        `gives ${member.peerUrl} to both ${other.name} and ${member.name}; give each member a URL of its own`,
      );
    }
    byUrl.set(member.peerUrl, member);
  }
  const count = new Set(members.map(({ name }) => name)).size;
  if (count === 0) throw new MalformedValue('names no member; write n1=http://127.0.0.1:2380,n2=...');
  if (count > initialMembersMax) {
    throw new MalformedValue(`names ${count} members; a cluster has at most ${initialMembersMax}`);
  }
  return [...byUrl.values()].sort((left, right) => {
    if (left.name === right.name) return bestUrlFirst(left.peerUrl, right.peerUrl);
    return left.name < right.name ? -1 : 1;
  });
}
