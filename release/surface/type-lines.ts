import assert from 'node:assert/strict';
import { isParameterDeclaration } from 'typescript/unstable/ast';
import {
  type Checker,
  NodeBuilderFlags,
  ObjectFlags,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
  type Symbol as TypeSymbol,
} from 'typescript/unstable/sync';
import type { CompiledProject } from './compiled-project.ts';
import { listedBelow } from './surface-list.ts';

/** Beyond this many nested types without a public name, members are not listed. */
const depthMax = 8;

/**
 * Describes exports, one member a line. A type that is exported, or is not ours, appears by its name. The members of any
 * other type get lines of their own, under the path by which a program reaches them: `open(0).name` is a field of the first
 * parameter, and `open().name` one of the result. So the lines do not depend on private names, or on `extends`. Only a
 * private generic type is listed once, as `~Name`.
 */
export class TypeLines {
  readonly lines: string[] = [];
  readonly #checker: Checker;
  readonly #exported: ReadonlySet<TypeSymbol>;
  /** The types whose members are being listed, from the outermost. */
  #open: Type[] = [];
  /** The names of exported constants by their types, which other constants share. */
  readonly #constants = new Map<Type, string>();
  readonly #listedGenerics = new Set<TypeSymbol>();
  /** How often a class has been met that no entry point exports. */
  #privateClasses = 0;
  #isInConstructor = false;

  constructor({ checker }: CompiledProject, exported: readonly TypeSymbol[]) {
    this.#checker = checker;
    this.#exported = new Set(exported);
    for (const symbol of exported.filter(({ flags }) => flags & SymbolFlags.Variable)) {
      const type = this.#typeOf(symbol);
      const isLiteral = type.isObjectType() && type.objectFlags & ObjectFlags.ObjectLiteral;
      if (isLiteral && !this.#constants.has(type)) this.#constants.set(type, symbol.name);
    }
  }

  addExport(path: string, symbol: TypeSymbol): void {
    if (symbol.flags & SymbolFlags.Type) {
      const type = this.#checker.getDeclaredTypeOfSymbol(symbol);
      this.lines.push(`${path}: type`);
      for (const each of type.isUnionType() ? type.getTypes() : [type]) {
        const isNamed = each !== type || type.getAliasSymbol() === undefined;
        const isOwn = each.getSymbol() === symbol || !isNamed;
        const text = isOwn ? this.#structure(path, each) : this.#text(path + this.#variant(type, each), each);
        if (text !== listedBelow) this.lines.push(`${path} = ${text}`);
      }
    }
    if (symbol.flags & SymbolFlags.Value) {
      const type = this.#typeOf(symbol);
      // The value of a constant, such as a limit, may change.
      const wide = type.isLiteralType() ? (this.#checker.getBaseTypeOfLiteralType(type) ?? type) : type;
      const isOwn = type.getSymbol() === symbol || this.#constants.has(type);
      const home = symbol.flags & SymbolFlags.Class ? `${path}.static` : path;
      const text = isOwn ? this.#structure(home, wide) : this.#text(home, wide);
      if (home === path || text !== listedBelow) this.#add(home, '', text);
    }
  }

  #add(path: string, mark: string, text: string): void {
    this.lines.push(`${path}${mark}: ${text}`);
  }

  #text(path: string, type: Type): string {
    const constant = this.#constants.get(type);
    if (constant !== undefined) return `typeof ${constant}`;
    const alias = type.getAliasSymbol();
    if (alias !== undefined) {
      const parameters = type.getAliasTypeArguments();
      if (this.#exported.has(alias)) return this.#named(path, alias, parameters);
      if (parameters.length > 0 && this.#isOurs(alias)) {
        this.#listGeneric(alias);
        return `~${this.#named(path, alias, parameters)}`;
      }
    }
    return this.#foreignOrExported(path, type) ?? this.#structure(path, type);
  }

  #listGeneric(symbol: TypeSymbol): void {
    if (this.#listedGenerics.has(symbol)) return;
    this.#listedGenerics.add(symbol);
    const open = this.#open;
    this.#open = [];
    this.addExport(`~${symbol.name}`, symbol);
    this.#open = open;
  }

  #foreignOrExported(path: string, type: Type): string | null {
    const symbol = type.getSymbol();
    if (!type.isObjectType() || symbol === undefined) return null;
    if (!(type.objectFlags & (ObjectFlags.ClassOrInterface | ObjectFlags.Reference))) {
      return symbol.flags & SymbolFlags.Class && this.#exported.has(symbol) ? `typeof ${symbol.name}` : null;
    }
    if (!this.#exported.has(symbol) && this.#isOurs(symbol)) {
      if (!(symbol.flags & SymbolFlags.Class)) return null;
      this.#privateClasses += 1;
      return this.#isInConstructor ? symbol.name : null;
    }
    if (!type.isTypeReference() || symbol.name === 'Uint8Array') return symbol.name;
    const target = type.getTarget();
    const count = target.isClassOrInterface() ? target.getTypeParameters().length : 0;
    return this.#named(path, symbol, this.#checker.getTypeArguments(type).slice(0, count));
  }

  #named(path: string, { name }: TypeSymbol, parameters: readonly Type[]): string {
    if (parameters.length === 0) return name;
    const pathOf = (index: number): string => (index === 0 ? path : `${path}<${index}>`);
    const texts = parameters.map((each, index) => this.#text(pathOf(index), each));
    return `${name}<${texts.join(', ').replace(/(, any)+$/, '')}>`;
  }

  #structure(path: string, type: Type): string {
    if (type.isIntrinsicType()) return type.intrinsicName;
    // A sentence, such as a hint, may be reworded.
    if (type.isStringLiteralType()) return type.value.includes(' ') ? 'string' : `'${type.value}'`;
    if (this.#open.includes(type) || this.#open.length >= depthMax) return '…';
    this.#open.push(type);
    const text = this.#describe(path, type);
    this.#open.pop();
    return text;
  }

  #describe(path: string, type: Type): string {
    const checker = this.#checker;
    if (type.isUnionType()) {
      const texts = type.getTypes().map((each) => this.#text(path + this.#variant(type, each), each));
      return unionText(texts);
    }
    if (type.isTypeReference() && checker.isTupleType(type)) {
      const elements = checker.getTypeArguments(type);
      return `[${elements.map((each, index) => this.#text(`${path}[${index}]`, each)).join(', ')}]`;
    }
    if (type.isIntersectionType() && !type.getTypes().every((each) => each.isObjectType())) {
      return type
        .getTypes()
        .map((each) => this.#text(path, each))
        .join(' & ');
    }
    if (!type.isObjectType() && !type.isIntersectionType()) {
      const text = checker.typeToString(type, undefined, NodeBuilderFlags.NoTruncation);
      // A conditional type would spell out all that it chooses from.
      return text.replace(/\{.*\}/, '…').replaceAll('"', "'");
    }
    const foreign = type.getSymbol() !== undefined && !this.#isOurs(type.getSymbol());
    return (foreign ? this.#foreignOrExported(path, type) : null) ?? this.#members(path, type);
  }

  #members(path: string, type: Type): string {
    const checker = this.#checker;
    const properties = checker.getPropertiesOfType(type).filter((each) => this.#isPromised(each));
    for (const property of properties) {
      // The compiler calls `[Symbol.dispose]` `__@dispose@123`.
      const own = `${path}.${property.name.replace(/^__@(\w+)@\d+$/, '[$1]')}`;
      const text = this.#text(own, this.#typeOf(property));
      const isOptional = (property.flags & SymbolFlags.Optional) !== 0;
      this.#add(own, isOptional ? '?' : '', isOptional ? withoutUndefined(text) : text);
    }
    const indexes = checker.getIndexInfosOfType(type);
    for (const { keyType, valueType } of indexes) {
      const own = `${path}[${checker.typeToString(keyType)}]`;
      this.#add(own, '', this.#text(own, valueType));
    }
    const signatures = [SignatureKind.Call, SignatureKind.Construct]
      .flatMap((kind) => checker.getSignaturesOfType(type, kind))
      .filter((each) => !/^(private|protected) /.test(each.declaration?.resolve()?.getText() ?? ''))
      .flatMap((each) => (each.isConstruct ? this.#construction(path, each) : [this.#signature(path, each)]));
    return signatures.length === 0 ? listedBelow : signatures.join(' & ');
  }

  /** Leaves out a constructor that needs an instance of a private class: no program can call it. */
  #construction(path: string, signature: Signature): string[] {
    const [count, privateClasses] = [this.lines.length, this.#privateClasses];
    this.#isInConstructor = true;
    const text = this.#signature(path, signature);
    this.#isInConstructor = false;
    if (privateClasses === this.#privateClasses) return [text];
    this.lines.push(...this.lines.splice(count).filter((line) => line.startsWith('~')));
    return [];
  }

  #signature(path: string, signature: Signature): string {
    const parameters = signature.getParameters().map((parameter, index) => {
      const node = parameter.valueDeclaration?.resolve();
      const declared = node !== undefined && isParameterDeclaration(node) ? node : null;
      const text = this.#text(`${path}(${index})`, this.#typeOf(parameter));
      if (declared?.dotDotDotToken !== undefined) return `...${text}`;
      const isOptional = (declared?.questionToken ?? declared?.initializer) !== undefined;
      return isOptional ? `${withoutUndefined(text)}?` : text;
    });
    if (signature.isConstruct) return `new (${parameters.join(', ')})`;
    const result = this.#checker.getReturnTypeOfSignature(signature);
    assert(result !== undefined, `${path} has no type of its result`);
    return `(${parameters.join(', ')}) => ${this.#text(`${path}()`, result)}`;
  }

  /** Tells the objects of a union apart by their first field with one literal string: `{put}`. */
  #variant(union: Type, type: Type): string {
    if (union === type || !(type.isObjectType() || type.isIntersectionType())) return '';
    for (const property of this.#checker.getPropertiesOfType(type)) {
      if (!this.#isOurs(property)) return '';
      const own = this.#typeOf(property);
      if (own.isStringLiteralType()) return `{${own.value}}`;
    }
    return '';
  }

  /** Leaves out private and internal members, and those that are inherited from the language or a library. */
  #isPromised(property: TypeSymbol): boolean {
    const { name, valueDeclaration } = property;
    if (name === 'prototype' || name.includes('#') || !this.#isOurs(property)) return false;
    if (property.getJsDocTags(this.#checker).some((tag) => tag.name === 'internal')) return false;
    return valueDeclaration?.resolve()?.getText().startsWith('private ') !== true;
  }

  #isOurs(symbol: TypeSymbol | undefined): boolean {
    const path = symbol?.declarations[0]?.path;
    return path === undefined || !path.endsWith('.d.ts');
  }

  #typeOf(symbol: TypeSymbol): Type {
    const type = this.#checker.getTypeOfSymbol(symbol);
    assert(type !== undefined, `${symbol.name} has no type`);
    return type;
  }
}

function unionText(texts: readonly string[]): string {
  const all = new Set(texts.map((text) => (text.startsWith('(') ? `(${text})` : text)));
  if (all.has('true') && all.has('false')) all.add('boolean');
  if (all.has('boolean')) for (const each of ['true', 'false']) all.delete(each);
  const isAbsent = all.delete('undefined');
  return [...[...all].sort(), ...(isAbsent ? ['undefined'] : [])].join(' | ');
}

function withoutUndefined(text: string): string {
  return text.replace(/ \| undefined$/, '');
}
