import { relative, sep } from 'node:path';
import {
  type CallExpression,
  isArrayLiteralExpression,
  isArrowFunction,
  isAwaitExpression,
  isBlock,
  isCallExpression,
  isConditionalExpression,
  isElementAccessExpression,
  isFunctionDeclaration,
  isIdentifier,
  isObjectLiteralExpression,
  isParenthesizedExpression,
  isPropertyAccessExpression,
  isPropertyAssignment,
  isReturnStatement,
  isShorthandPropertyAssignment,
  isSpreadAssignment,
  isVariableDeclaration,
  type Node,
} from 'typescript/unstable/ast';
import { type Checker, SymbolFlags, type Type, TypeFlags } from 'typescript/unstable/sync';
import type { CompiledProject } from './compiled-project.ts';

/** A function that writes one of its arguments as JSON, in the files that match. */
type Writer = {
  readonly kind: string;
  readonly files: RegExp;
  readonly callee: RegExp;
  /** -1 for the result. */
  readonly argument: number;
  /** The field that is written, if not the whole. */
  readonly within?: string;
};

const writers: readonly Writer[] = [
  { kind: 'json', files: /^cli\//, callee: /^(writeJson|cli\.print)$/, argument: 1 },
  { kind: 'json', files: /^cli\/.*\/commands\/get/, callee: /^JSON\.stringify$/, argument: 0 },
  { kind: 'http', files: /^server\/src\/fronts\/http\//, callee: /^json$/, argument: 1 },
  {
    kind: 'http',
    files: /^server\/src\/fronts\/gateway\//,
    callee: /^failureOf$/,
    argument: -1,
    within: '.body',
  },
  { kind: 'http', files: /^server\/src\/fronts\/gateway\//, callee: /^streamFailureOf$/, argument: -1 },
  { kind: 'audit', files: /\/audit-/, callee: /^JSON\.stringify$/, argument: 0 },
  { kind: 'log', files: /./, callee: /logger\??\.(info|warn|error|child)$|^logged$/i, argument: 0 },
];

/**
 * The fields of the JSON that the product writes, and the environment variables that it names outside any table. Found at
 * the calls that write them.
 */
export function jsonLines({ root, program, checker }: CompiledProject): string[] {
  const lines: string[] = [];
  for (const name of program.getSourceFileNames()) {
    const [folder, ...rest] = relative(root, name).split(sep);
    const file = rest.join('/');
    if (folder !== 'packages' || /\/(generated|node_modules|testing)\/|^simulator/.test(file)) continue;
    for (const statement of program.getSourceFile(name)?.statements ?? []) {
      let command = '';
      for (const node of descendants(statement)) {
        lines.push(...variablesIn(node));
        if (!isCallExpression(node)) continue;
        if (calleeOf(node).endsWith('.command'))
          command = ` ${/[\w-]+/.exec(node.arguments[0]?.getText() ?? '')?.[0] ?? ''}`;
        lines.push(...writtenBy(node, file, command, checker));
      }
    }
  }
  return lines;
}

function writtenBy(call: CallExpression, file: string, command: string, checker: Checker): string[] {
  const callee = calleeOf(call);
  const source = /([\w-]+)\.ts$/.exec(file)?.[1] ?? file;
  const place = `json ${source}${command === ` ${source}` ? '' : command}`;
  // A long list is written in pieces of text.
  if (callee === 'write' && file.startsWith('cli/src/command-line/commands/')) {
    return (call.getText().match(/(?<=[{,]")\w+(?=":)/g) ?? []).map((field) => `${place} .${field}`);
  }
  const writer = writers.find((each) => each.files.test(file) && each.callee.test(callee));
  const value = writer?.argument === -1 ? call : call.arguments[writer?.argument ?? 0];
  if (writer === undefined || value === undefined) return [];
  const fields = new JsonFields(checker)
    .ofExpression('', value, [])
    .filter((field) => field.startsWith(`${writer.within ?? ''}.`))
    .map((field) => field.slice(writer.within?.length));
  // Each message of the log has its own fields. Only their names are promised.
  if (writer.kind === 'log') return fields.map((field) => `log ${/^\.[\w-]+/.exec(field)?.[0] ?? field}`);
  return fields.map((field) => `${writer.kind === 'json' ? place : `${writer.kind} ${source}`} ${field}`);
}

/** Variables that are read, as in `environment['NAME']`, or are set for a child, as in `{ QUORATE_NAME: value }`. */
function variablesIn(node: Node): string[] {
  const name = isElementAccessExpression(node)
    ? /env(ironment)?\['(?<name>[A-Z_]+)'\]$/.exec(node.getText())?.groups?.['name']
    : isPropertyAssignment(node)
      ? /^(QUORATE|ETCD)_\w+$/.exec(node.name.getText())?.[0]
      : undefined;
  return name === undefined ? [] : [`variable ${name}`];
}

/** Lists fields as `.members[].id string`. It follows expressions, because a function may declare a mere `object`. */
class JsonFields {
  readonly #checker: Checker;

  constructor(checker: Checker) {
    this.#checker = checker;
  }

  /** `inside` has the functions that are being followed. */
  ofExpression(path: string, node: Node, inside: readonly Node[]): string[] {
    const follow = (next: Node, nextPath = path): string[] => this.ofExpression(nextPath, next, inside);
    if (isParenthesizedExpression(node) || isAwaitExpression(node)) return follow(node.expression);
    if (isConditionalExpression(node)) return [...follow(node.whenTrue), ...follow(node.whenFalse)];
    if (isObjectLiteralExpression(node)) return this.#ofMembers(path, node.properties, inside);
    const type = this.#checker.getTypeAtLocation(node);
    const known = type === undefined ? [] : this.#ofType(path, type, []);
    if (!known.some((field) => field.endsWith(' object'))) return known;
    if (isArrayLiteralExpression(node)) return node.elements.flatMap((each) => follow(each, `${path}[]`));
    if (isIdentifier(node)) {
      const declaration = this.#declarationOf(node);
      const value = declaration && isVariableDeclaration(declaration) ? declaration.initializer : undefined;
      const followed = value === undefined ? known : follow(value);
      // Inside a generic function, less is known than of its result.
      return followed.includes(`${path} object`) ? known : followed;
    }
    if (!isCallExpression(node)) return known;
    const [first] = node.arguments;
    const isMap = calleeOf(node).endsWith('.map') && first !== undefined;
    const found = isMap
      ? this.#ofResult(`${path}[]`, first, inside)
      : this.#ofResult(path, node.expression, inside);
    return found ?? known;
  }

  #ofMembers(path: string, members: readonly Node[], inside: readonly Node[]): string[] {
    let fields: string[] = [];
    for (const member of members) {
      if (isSpreadAssignment(member)) fields.push(...this.ofExpression(path, member.expression, inside));
      if (!isPropertyAssignment(member) && !isShorthandPropertyAssignment(member)) continue;
      const own = `${path}.${member.name.getText().replaceAll("'", '')}`;
      const found = this.ofExpression(
        own,
        isPropertyAssignment(member) ? member.initializer : member.name,
        inside,
      );
      // A field replaces one of the same name that was spread before it.
      fields = fields.filter((field) => !['.', '[', ' '].some((next) => field.startsWith(own + next)));
      fields.push(...(found.length > 0 ? found : [own]));
    }
    return fields;
  }

  #ofResult(path: string, callee: Node, inside: readonly Node[]): string[] | null {
    const named = isIdentifier(callee) ? this.#declarationOf(callee) : callee;
    const declared = named !== undefined && isVariableDeclaration(named) ? named.initializer : named;
    if (declared === undefined || !(isFunctionDeclaration(declared) || isArrowFunction(declared)))
      return null;
    const { body } = declared;
    if (body === undefined || inside.includes(declared)) return null;
    const results = isBlock(body)
      ? descendants(body, isArrowFunction).flatMap((each) =>
          isReturnStatement(each) ? (each.expression ?? []) : [],
        )
      : [body];
    return results.flatMap((result) => this.ofExpression(path, result, [...inside, declared]));
  }

  #declarationOf(name: Node): Node | undefined {
    const checker = this.#checker;
    const symbol = isShorthandPropertyAssignment(name.parent)
      ? checker.getShorthandAssignmentValueSymbol(name.parent)
      : checker.getSymbolAtLocation(name);
    const target = symbol && symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    return target?.valueDeclaration?.resolve();
  }

  #ofType(path: string, type: Type, outer: readonly Type[]): string[] {
    const checker = this.#checker;
    if (type.flags & (TypeFlags.Undefined | TypeFlags.Never)) return [];
    if (type.flags & TypeFlags.Null) return [`${path} null`];
    if (type.flags & TypeFlags.StringLike || type.getSymbol()?.name === 'Date') return [`${path} string`];
    if (type.flags & TypeFlags.NumberLike) return [`${path} number`];
    if (type.flags & TypeFlags.BooleanLike) return [`${path} boolean`];
    if (type.isUnionType()) return type.getTypes().flatMap((each) => this.#ofType(path, each, outer));
    const branded = type.isIntersectionType()
      ? type.getTypes().find((each) => !each.isObjectType())
      : undefined;
    if (branded !== undefined) return this.#ofType(path, branded, outer);
    if (type.isTypeReference() && checker.isArrayLikeType(type)) {
      return checker.getTypeArguments(type).flatMap((each) => this.#ofType(`${path}[]`, each, outer));
    }
    const isForeign =
      type.getSymbol()?.declarations[0]?.path.endsWith('.d.ts') === true && type.isTypeReference();
    const properties = isForeign || outer.includes(type) ? [] : checker.getPropertiesOfType(type);
    if (properties.length === 0) return [`${path} object`];
    return properties.flatMap((property) => {
      const own = checker.getTypeOfSymbol(property);
      return own === undefined ? [] : this.#ofType(`${path}.${property.name}`, own, [...outer, type]);
    });
  }
}

/** Such as `write` or `logger.warn`: at most the last two names. */
function calleeOf({ expression }: CallExpression): string {
  if (!isPropertyAccessExpression(expression)) return isIdentifier(expression) ? expression.text : '';
  const owner = expression.expression;
  const last = isPropertyAccessExpression(owner) ? owner.name.text : isIdentifier(owner) ? owner.text : '';
  return `${last}.${expression.name.text}`;
}

/** The node and all below it, in the order of the text, but not those below a node that `isSkipped` names. */
function descendants(top: Node, isSkipped: (node: Node) => boolean = () => false): Node[] {
  const nodes: Node[] = [];
  const visit = (node: Node): void => {
    nodes.push(node);
    if (!isSkipped(node)) node.forEachChild(visit);
  };
  visit(top);
  return nodes;
}
