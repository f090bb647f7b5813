import { sizeText } from '@quorate/text';

type Group = Readonly<Record<'user' | 'host', string>> &
  Readonly<Record<'connections' | 'closedConnections' | 'watches' | 'refused', number>> &
  Readonly<Record<'requestsPerSecond' | 'writtenBytesPerSecond', number>> & {
    readonly certificates: readonly { readonly name: string; readonly isFromOldSecret: boolean }[];
  };

/** What the members report about their clients. They have cut and escaped the text that clients have chosen. */
export type ClientFacts = {
  readonly members: readonly Readonly<Record<'name' | 'problem', string>>[];
  readonly groups: readonly Group[];
  readonly isPartial: boolean;
  readonly failures: readonly Readonly<
    Record<'host' | 'reason', string> & Record<'times' | 'lastAgoMs', number>
  >[];
};

export type TextTable = {
  readonly headings: readonly string[];
  readonly rows: readonly (readonly string[])[];
};

const certificatesMax = 3;

/** The clients that are connected, the busiest first. */
export function groupTable({ groups }: ClientFacts): TextTable {
  return {
    headings: ['User', 'From', 'Connections', 'Requests/s', 'Written/s', 'Watches', 'Refused', 'Certificate'],
    rows: groups.map((group) => [
      group.user || '-',
      group.host,
      `${figure(group.connections)}${group.closedConnections === 0 ? '' : ` + ${figure(group.closedConnections)} closed`}`,
      figure(group.requestsPerSecond),
      sizeText(Math.ceil(group.writtenBytesPerSecond)),
      figure(group.watches),
      figure(group.refused),
      certificatesOf(group),
    ]),
  };
}

/** The clients that could not connect in the last ten minutes. */
export function failureTable({ failures }: ClientFacts): TextTable {
  return {
    headings: ['From', 'Times', 'Last', 'Reason'],
    rows: failures.map(({ host, times, lastAgoMs, reason }) => {
      const seconds = Math.floor(lastAgoMs / 1000);
      return [
        host,
        figure(times),
        `${seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m`} ago`,
        reason,
      ];
    }),
  };
}

/** Sentences that say which clients the tables lack. */
export function missingClients({ members, isPartial }: ClientFacts): string[] {
  const silent = members.filter(({ problem }) => problem !== '');
  return [
    ...silent.map(({ name, problem }) => `The clients of ${name || 'a new member'} are missing: ${problem}`),
    ...(isPartial
      ? ['The quietest clients are left out. "quorate clients --json" lists every connection.']
      : []),
  ];
}

function certificatesOf({ certificates }: Group): string {
  const oldFirst = certificates.toSorted(
    (one, other) => Number(other.isFromOldSecret) - Number(one.isFromOldSecret),
  );
  const texts = [
    ...new Set(
      oldFirst.map(({ name, isFromOldSecret }) => `${name}${isFromOldSecret ? ', old secret' : ''}`),
    ),
  ];
  return (
    [...texts.slice(0, certificatesMax), ...(texts.length > certificatesMax ? ['...'] : [])].join('; ') || '-'
  );
}

function figure(value: number): string {
  return value.toLocaleString(
    'en',
    value < 10 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 },
  );
}
