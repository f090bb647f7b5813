import { shellWord } from './shell-word.ts';

/** What the command and the library say differently. Options have the names of their flags, and ids are hexadecimal. */
export type Term =
  | { readonly kind: 'flag' | 'setting'; readonly name: string }
  | { readonly kind: 'values'; readonly values: Readonly<Record<string, string | number | true>> }
  | { readonly kind: 'unknown-option'; readonly name: string; readonly nearest: string | null }
  | { readonly kind: 'use-tls'; readonly option: string; readonly scheme: string }
  | { readonly kind: 'add-member'; readonly name: string; readonly peerUrl: string }
  | { readonly kind: 'move-member'; readonly id: string; readonly peerUrls: readonly string[] }
  | { readonly kind: 'replace-member'; readonly id: string; readonly name: string; readonly peerUrl: string }
  | { readonly kind: 'find-data-or-rejoin'; readonly id: string }
  | { readonly kind: 'keep-name'; readonly name: string }
  | { readonly kind: 'restore-etcd-data' | 'recover-with-bump'; readonly path: string }
  | {
      readonly kind: 'restore-backup';
      readonly from: 'url' | 'file';
      readonly source: string;
      /** Null if the source has no other. */
      readonly cluster: string | null;
      /** The flags of the member that a restore needs. */
      readonly member: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'rejoin' | 'list-members' | 'correct-members' | 'restore' | 'recover' | 'free-port' };

/** The words of the command, which messages and the log have unless the library puts its own. */
export function commandWords(term: Term): string {
  switch (term.kind) {
    case 'flag':
      return `--${term.name}`;
    case 'setting':
      return term.name;
    case 'values':
      return Object.entries(term.values)
        .map(([name, value]) => (value === true ? `--${name}` : `--${name} ${value}`))
        .join(' ');
    case 'unknown-option':
      return `--${term.name} is no option; ${term.nearest === null ? 'see quorate serve --help for those that exist' : `did you mean --${term.nearest}?`}`;
    case 'use-tls':
      return `use ${term.scheme}:// with`;
    case 'add-member':
      return `run "quorate member add ${term.name} --peer-url ${term.peerUrl}"`;
    case 'move-member':
      return `run "quorate member update ${term.id} --peer-url ${term.peerUrls.join()}"`;
    case 'replace-member':
      return `With the endpoints of the other members: quorate member remove ${term.id}; quorate member add ${term.name} --peer-url ${term.peerUrl}; then start this member with an empty --data-dir and --initial-cluster-state existing`;
    case 'find-data-or-rejoin':
      return `start it with the directory that it had, or run "quorate member remove ${term.id}" and add it again`;
    case 'keep-name':
      return 'change that back, or choose another data directory';
    case 'restore-etcd-data':
      return `run "quorate snapshot restore ${term.path} --data-dir NEW --bump-revision N" with the --name, --initial-cluster, --initial-cluster-token and --initial-advertise-peer-urls of this member`;
    case 'restore-backup': {
      const values = { ...(term.cluster !== null && { cluster: term.cluster }), ...term.member };
      const given = Object.entries(values).map(([name, value]) => `--${name} ${shellWord(value)}`);
      const command = `quorate ${term.from === 'url' ? 'backup' : 'snapshot'} restore ${shellWord(term.source)}`;
      return `run "${command} ${given.join(' ')}"`;
    }
    case 'rejoin':
      return 'add it as a new member and start it with an empty data directory';
    case 'list-members':
      return '"quorate member list"';
    case 'correct-members':
      return 'correct it, or leave it out';
    case 'restore':
      return 'quorate snapshot restore';
    case 'recover':
      return 'run "quorate recover --force-new-cluster" on it';
    case 'recover-with-bump':
      return `run "quorate recover --force-new-cluster --bump-revision N" on ${term.path}`;
    case 'free-port':
      return 'stop it, or choose another port';
  }
}
