/** Puts the terms of the server's advice into the words of `openMember` and the other functions of the library. */
import { dirname } from 'node:path';
import { type Advice, advice, adviceOf, carryAdvice, type Term, type Wording } from '@quorate/text';
import { isError } from '@quorate/protocol/realms';
import { ConfigurationError, configFileOption, options } from '@quorate/server/configuration';
import { StorageError } from '@quorate/storage';

/** The flags of `quorate serve` that an option of `openMember` sets. */
export const optionOfFlag: Readonly<Record<string, string>> = {
  'data-dir': 'dataDir',
  name: 'name',
  'initial-cluster': 'members',
  'cluster-secret-file': 'clusterSecret',
  'initial-cluster-state': 'joins',
  'listen-client-urls': 'listenClientUrls',
  engine: 'engine',
  replication: 'replication',
  'heartbeat-interval': 'heartbeatIntervalMs',
  'election-timeout': 'electionTimeoutMs',
  'election-timeout-min': 'electionTimeoutMinMs',
  'leader-priority': 'leaderPriority',
  'memory-budget-bytes': 'memoryBudgetBytes',
  'slow-request-threshold': 'slowRequestThresholdMs',
  'backup-url': 'backupUrl',
  'start-empty': 'startEmpty',
};

export const flagNames: readonly string[] = [...Object.values(options), configFileOption].map(
  ({ name }) => name,
);

/** `members` sets these flags, unless `settings` does. */
const addressFlags: readonly string[] = ['listen-peer-urls', 'initial-advertise-peer-urls'];

/** The words for one member. */
export class OptionWords {
  readonly #settings: object;
  readonly #peerUrl: string;

  /** `peerUrl` is where the others are to reach the member, if that is known yet. */
  constructor(settings: object, peerUrl = 'URL') {
    this.#settings = settings;
    this.#peerUrl = peerUrl;
  }

  text(message: Wording): string {
    return typeof message === 'string' ? message : message.toString((term) => this.#term(term));
  }

  /** Words an error and its causes, which Node.js prints with it. Their classes and codes stay. */
  error<Thrown>(error: Thrown): Thrown | ConfigurationError {
    if (error instanceof ConfigurationError) {
      const problems = error.problems.map((problem) => ({
        source:
          problem.source?.startsWith('--') === true ? this.#option(problem.source.slice(2)) : problem.source,
        message: this.text(adviceOf(problem)),
      }));
      // One option can stand for two flags with the same problem.
      return new ConfigurationError([
        ...new Map(problems.map((each) => [JSON.stringify(each), each])).values(),
      ]);
    }
    const chain = new Set<Error>();
    for (let each: unknown = error; isError(each) && !chain.has(each); each = each.cause) {
      chain.add(each);
      if (each instanceof StorageError && each.holder !== null) {
        carryAdvice(each, directoryInUse(dirname(each.file ?? ''), each.holder));
      }
    }
    for (const each of chain) {
      const { message, stack } = each;
      const worded = this.text(adviceOf(each));
      if (worded === message) continue;
      each.message = worded;
      if (stack !== undefined) each.stack = stack.replace(message, () => worded);
    }
    return error;
  }

  #option(name: string): string {
    if (Object.hasOwn(this.#settings, name)) return `settings['${name}']`;
    if (addressFlags.includes(name)) return 'members';
    return (
      optionOfFlag[name] ??
      (flagNames.includes(name) ? `settings['${name}']` : `the option ${camelCase(name)}`)
    );
  }

  #property(name: string, value: string | number | true): string {
    if (this.#option(name) === 'members' && name === 'initial-cluster')
      return `members: { ${String(value).replaceAll(/([^,=]+)=\w+:\/\/([^,]+)/g, "'$1': '$2'")} }`;
    const literal = typeof value === 'string' ? `'${value}'` : String(value);
    const isSetting =
      Object.hasOwn(this.#settings, name) || (flagNames.includes(name) && !(name in optionOfFlag));
    return isSetting
      ? `settings: { '${name}': ${literal} }`
      : `${optionOfFlag[name] ?? camelCase(name)}: ${literal}`;
  }

  #term(term: Term): string {
    const add = `client.addMember(['${'peerUrl' in term ? term.peerUrl : this.#peerUrl}'])`;
    const rejoin = `${add}, and then open this one with joins: true`;
    switch (term.kind) {
      case 'flag':
      case 'setting':
        return this.#option(term.name);
      case 'values': {
        const properties = Object.entries(term.values).map(([name, value]) => this.#property(name, value));
        return `{ ${properties.join(', ')} }`;
      }
      case 'unknown-option':
        return `settings has no '${term.name}'; ${term.nearest === null ? settingsHelp : `did you mean ${this.#option(term.nearest)}?`}`;
      case 'use-tls':
        // The addresses in `members` have no scheme.
        return this.#option(term.option) === 'members' ? 'state' : `use ${term.scheme}:// with`;
      case 'add-member':
        return `let a running member call ${add}`;
      case 'move-member':
        return `let a running member call client.updateMember(0x${term.id}n, ['${term.peerUrls.join("', '")}'])`;
      case 'replace-member':
        return `Let a running member call client.removeMember(0x${term.id}n) and ${rejoin} and an empty dataDir`;
      case 'find-data-or-rejoin':
        return `open it with the dataDir that it had, or let a running member call client.removeMember(0x${term.id}n) and ${rejoin}`;
      case 'keep-name':
        return `a member keeps its name, so open it with name: '${term.name}' and call it so in members, or give this member a dataDir of its own`;
      case 'restore-etcd-data':
        return `give ${term.path} to restoreMember, with the options of this member, a new dataDir and a bumpRevision`;
      case 'restore-backup': {
        const cluster = term.cluster === null ? '' : `, cluster: '${term.cluster}'`;
        const source = `${term.from}: '${term.source.replaceAll(/['\\]/g, String.raw`\$&`)}'`;
        return `call ${term.from === 'url' ? 'restoreMemberAt' : 'restoreMember'}(options, { ${source}${cluster} }) with the options of this member`;
      }
      case 'rejoin':
        return `let a running member call ${rejoin} and an empty dataDir`;
      case 'list-members':
        return 'client.members()';
      case 'correct-members':
        return 'correct it';
      case 'restore':
        return 'restoreMember';
      case 'recover':
        return 'run "quorate recover --force-new-cluster" on it';
      case 'recover-with-bump':
        return `run "quorate recover --force-new-cluster --bump-revision N" on ${term.path}`;
      case 'free-port':
        return `stop it, or choose another port. ${sharing}`;
    }
  }
}

/** The storage knows no terms. Its own advice, to choose another directory, would split a program's store. */
function directoryInUse(path: string, holder: string): Advice {
  return holder === `process ${process.pid}`
    ? advice`the data directory ${path} is in use by this process, or by one with its id in another container: open the member once and share it, close it before you open it again, or give shared: true to every openMember`
    : advice`the data directory ${path} is in use by ${holder}: stop that one first. ${sharing}`;
}

function camelCase(name: string): string {
  return name.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

const settingsHelp = 'it takes the options of "quorate serve --help", without the dashes';

const sharing =
  'If several processes are to share one store, as under PM2 or node:cluster, give shared: true to openMember in all of them. Or open the member in one of them with listenClientUrls, and use new QuorateClient({ endpoints }) in the others. Another dataDir alone would make a separate store';
