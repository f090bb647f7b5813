import { type Document, isAlias, isMap, isScalar, isSeq, LineCounter, parseDocument, visit } from 'yaml';
import type { ConfigurationProblem } from './configuration-error.ts';

/** A key of a map in a YAML file. */
export type YamlEntry = {
  readonly key: string;
  /** The file and the line of the key, for messages. */
  readonly place: string;
  readonly node: unknown;
};

/** Each alias costs a walk through the document, and each merge may double the work. */
const aliasesMax = 64;
const mergeDepthMax = 2;

/**
 * Reads the maps of a YAML or JSON file as etcd does: it resolves aliases and merge keys (`<<`), and reads only the
 * first document.
 */
export class YamlEntries {
  /** If this list is not empty, the file cannot be read. */
  readonly problems: ConfigurationProblem[] = [];
  readonly warnings: string[] = [];
  readonly #path: string;
  readonly #lines = new LineCounter();
  readonly #document: Document;
  readonly #aliased = new Map<unknown, unknown>();

  /** `path` is for messages only. */
  constructor(path: string, content: string) {
    this.#path = path;
    this.#document = parseDocument(content, {
      lineCounter: this.#lines,
      prettyErrors: false,
      uniqueKeys: false,
    });
    for (const { code, pos, message } of this.#document.errors) {
      const source = this.#place(pos[0]);
      if (code !== 'MULTIPLE_DOCS') {
        this.problems.push({ source, message: `is neither YAML nor JSON: ${message.split('\n')[0]}` });
      } else if (content.slice(pos[0]).trim() !== '---') {
        this.warnings.push(`${source} begins a second document, which is not read`);
      }
    }
    const invisible = this.problems.length > 0 ? invisibleCause(content) : null;
    if (invisible !== null) this.problems.push({ source: path, message: invisible });
    this.#resolveAliases();
  }

  /** The root node. Null if the file is empty. */
  get root(): unknown {
    return this.#document.contents;
  }

  /** The entries of a map in file order, preceded by the entries that `<<` merges in. Null if the node is not a map. */
  entriesOf(node: unknown, depth = 0): readonly YamlEntry[] | null {
    const map = this.#resolve(node);
    if (!isMap(map)) return null;
    const own = map.items.map(({ key, value }) => ({
      key: isScalar(key) ? String(key.source ?? key.value) : String(key),
      place: this.#place(isScalar(key) ? key.range?.[0] : map.range?.[0]),
      node: this.#resolve(value),
    }));
    // A `<<` that is not merged stays an entry, and is reported as an unknown key.
    const isMerge = ({ key, node: value }: YamlEntry): boolean =>
      key === '<<' && depth < mergeDepthMax && (isMap(value) || isSeq(value));
    const merged = new Map<string, YamlEntry>();
    for (const { node: value } of own.filter(isMerge)) {
      const parts = isSeq(value) ? value.items : [value];
      for (const entry of parts.flatMap((part) => this.entriesOf(part, depth + 1) ?? [])) {
        if (!merged.has(entry.key)) merged.set(entry.key, entry);
      }
    }
    for (const { key } of own) if (key !== '<<') merged.delete(key);
    return [...merged.values(), ...own.filter((entry) => !isMerge(entry))];
  }

  /**
   * The value of a node: null, a string, a list, or a map with string keys. A scalar keeps its source text, so that
   * `007` means the same as on the command line. No option takes nested lists or maps, so nested collections are left
   * empty.
   */
  valueOf(node: unknown): unknown {
    if (isSeq(node)) return node.items.map((item) => flatValue(this.#resolve(item)));
    const entries = this.entriesOf(node);
    return entries === null
      ? flatValue(node)
      : new Map(entries.map(({ key, node: inner }) => [key, flatValue(inner)]));
  }

  /** Whether an alias refers to the node. */
  isAliased(node: unknown): boolean {
    return [...this.#aliased.values()].includes(node);
  }

  #resolveAliases(): void {
    visit(this.#document, {
      Alias: (_, alias) => {
        const source = this.#place(alias.range?.[0]);
        if (this.#aliased.size === aliasesMax) {
          this.problems.push({
            source,
            message: `a file has at most ${aliasesMax} aliases; write the value itself`,
          });
          return visit.BREAK;
        }
        const target = alias.resolve(this.#document);
        this.#aliased.set(alias, target);
        if (target === undefined) {
          this.problems.push({
            source,
            message: `no value is called &${alias.source}; if *${alias.source} is a text, put it in quotes`,
          });
        }
        return undefined;
      },
    });
  }

  #resolve(node: unknown): unknown {
    return isAlias(node) ? this.#aliased.get(node) : node;
  }

  #place(offset = 0): string {
    return `${this.#path}, line ${this.#lines.linePos(offset).line}`;
  }
}

/** Finds a character that looks like a space but is not a space to YAML. The parser's error does not name it. */
function invisibleCause(content: string): string | null {
  for (const [index, line] of content.split('\n').entries()) {
    // JSON may be indented with tabs.
    if (/^ *\t[ \t]*[\w-]/.test(line)) return `line ${index + 1} is indented with a tab; use spaces`;
    if (/^[^#]*\u00a0/.test(line)) return `line ${index + 1} has a no-break space; use an ordinary one`;
  }
  return null;
}

function flatValue(node: unknown): unknown {
  if (isScalar(node)) return node.value === null ? null : (node.source ?? node.value);
  return isSeq(node) || isMap(node) ? [] : null;
}
