// Writes the codecs of .proto files.
import { posix } from 'node:path';
import {
  camelCase,
  type DescriptorSet,
  type EnumDescriptor,
  type FieldDescriptor,
  type FileDescriptor,
  type MessageDescriptor,
} from './descriptors.ts';

/** The TypeScript type of a kind of field, and the code that writes and reads it. `wireType` is protobuf's. */
type Kind = {
  readonly type: string;
  readonly wireType: 0 | 1 | 2;
  /** The default value; null for messages, which may be absent. */
  readonly initial: string | null;
  readonly isPresent: (value: string) => string;
  /** Returns a statement that writes a value, and before it the tag if there is one. */
  readonly write: (value: string, tag?: number) => string;
  readonly read: string;
};

/** The field numbers in descriptors. The path of a comment consists of them. */
const inFile = { message: 4, enum: 5, service: 6 };
const inMessage = { field: 2, nested: 3, enum: 4 };

/** Optional fields that a message has only when they are set, so that it otherwise has just etcd's fields. */
const sparseFields: ReadonlySet<string> = new Set(['ResponseHeader.historyId']);

/** Returns the path and the text of each module, with the types, codecs and services of one file. */
export function writeCodecs({ file: files }: DescriptorSet): readonly (readonly [string, string])[] {
  const modules = new Map<string, string>();
  for (const { name, package: scope, messageType = [], enumType = [] } of files) {
    declare(modules, `.${scope}`, moduleOf(name), messageType, enumType);
  }
  return files.map((file) => [moduleOf(file.name), new FileWriter(file, modules).text()]);
}

function moduleOf(file: string): string {
  return file.replace(/\.proto$/, '.ts');
}

function declare(
  modules: Map<string, string>,
  scope: string,
  module: string,
  messages: readonly MessageDescriptor[],
  enums: readonly EnumDescriptor[],
): void {
  for (const { name } of enums) modules.set(`${scope}.${name}`, module);
  for (const { name, nestedType = [], enumType = [] } of messages) {
    modules.set(`${scope}.${name}`, module);
    declare(modules, `${scope}.${name}`, module, nestedType, enumType);
  }
}

class FileWriter {
  readonly #file: FileDescriptor;
  readonly #modules: ReadonlyMap<string, string>;
  readonly #comments: ReadonlyMap<string, string>;
  /** The imported names, by the paths of their modules. */
  readonly #imports = new Map<string, Set<string>>();

  constructor(file: FileDescriptor, modules: ReadonlyMap<string, string>) {
    this.#file = file;
    this.#modules = modules;
    this.#comments = new Map(
      file.sourceCodeInfo.location.map(({ path = [], leadingComments = '' }) => [
        path.join(),
        leadingComments,
      ]),
    );
  }

  text(): string {
    const { name, messageType = [], enumType = [], service = [] } = this.#file;
    const body = [
      ...enumType.map((each, at) => this.#enum(each, '', [inFile.enum, at])),
      ...messageType.flatMap((each, at) => this.#message(each, '', [inFile.message, at])),
      ...service.map((each, at) => this.#service(each, [inFile.service, at])),
    ];
    const wire = posix.relative(posix.dirname(moduleOf(name)), '../wire');
    const isUsed = (text: string): boolean => body.some((part) => part.includes(text));
    const support = ['type MessageCodec', ...['createCase', 'ifPresent', 'noBytes'].filter(isUsed)];
    const imports = [
      ...(isUsed('MessageCodec<') ? [`import { BinaryReader } from '${wire}/binary-reader.ts';`] : []),
      ...(isUsed('MessageCodec<') ? [`import { BinaryWriter } from '${wire}/binary-writer.ts';`] : []),
      ...(isUsed('MessageCodec<')
        ? [`import { ${support.join(', ')} } from '${wire}/message-codec.ts';`]
        : []),
      ...[...this.#imports].map(([module, names]) => {
        const path = posix.relative(posix.dirname(moduleOf(name)), module);
        return `import { ${[...names].sort().join(', ')} } from '${path.startsWith('.') ? path : `./${path}`}';`;
      }),
    ];
    return [
      `// Code generated from ${name} by generate.ts. DO NOT EDIT.`,
      ...imports,
      '',
      body.join('\n\n'),
      '',
    ].join('\n');
  }

  #enum({ name, value }: EnumDescriptor, scope: string, path: readonly number[]): string {
    const type = `${scope}${name}`;
    return [
      ...this.#comment(path, ''),
      `export const ${type} = {`,
      ...value.map((each, at) =>
        [...this.#comment([...path, 2, at], '  '), `  ${each.name}: ${each.number},`].join('\n'),
      ),
      '} as const;',
      `export type ${type} = (typeof ${type})[keyof typeof ${type}];`,
      `export declare namespace ${type} {`,
      ...value.map((each) => `  export type ${each.name} = ${each.number};`),
      '}',
    ].join('\n');
  }

  #message(message: MessageDescriptor, scope: string, path: readonly number[]): string[] {
    const { nestedType = [], enumType = [], field: fields = [] } = message;
    const type = `${scope}${message.name}`;
    const inner = `${type}_`;
    const members = membersOf(message);
    return [
      ...enumType.map((each, at) => this.#enum(each, inner, [...path, inMessage.enum, at])),
      ...nestedType.flatMap((each, at) => this.#message(each, inner, [...path, inMessage.nested, at])),
      [
        ...this.#comment(path, ''),
        `export type ${type} = {`,
        ...members.flatMap((member) => this.#property(member, message, path)),
        '};',
      ].join('\n'),
      [
        `export const ${type}: MessageCodec<${type}> = {`,
        `  encode(${members.length === 0 ? '_message' : 'message'}, writer = new BinaryWriter()) {`,
        ...members.flatMap((member) => this.#encoding(member)),
        '    return writer;',
        '  },',
        '  decode(input, length) {',
        '    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);',
        '    const end = reader.enter(length);',
        `    const message: ${type} = { ${members
          .filter((member) => !isSparse(type, member))
          .map((member) => `${member.property}: ${this.#initial(member)}`)
          .join(', ')} };`,
        '    while (reader.pos < end) {',
        '      const tag = reader.uint32();',
        '      switch (tag) {',
        ...fields.flatMap((field) => this.#decoding(field, message)),
        '        default:',
        '          reader.skip(tag);',
        '      }',
        '    }',
        '    reader.leave(end);',
        '    return message;',
        '  },',
        `  create(${members.length === 0 ? '' : 'base = {}'}) {`,
        '    return {',
        ...members.map((member) => `      ${this.#created(type, member)},`),
        '    };',
        '  },',
        '};',
      ].join('\n'),
    ];
  }

  #property(member: Member, message: MessageDescriptor, path: readonly number[]): string[] {
    const commentOf = (field: FieldDescriptor, indent: string): string[] =>
      this.#comment([...path, inMessage.field, message.field?.indexOf(field) ?? 0], indent);
    if (member.kind === 'oneof') {
      return [
        `  ${member.property}:`,
        ...member.fields.flatMap((field) => {
          const property = camelCase(field.name);
          return [
            ...commentOf(field, '    '),
            `    | { $case: '${property}'; ${property}: ${this.#kind(field).type} }`,
          ];
        }),
        '    | undefined;',
      ];
    }
    const { type, initial } = this.#kind(member.field);
    const comment = commentOf(member.field, '  ');
    if (member.kind === 'repeated') return [...comment, `  ${member.property}: ${type}[];`];
    if (member.kind === 'optional') return [...comment, `  ${member.property}?: ${type} | undefined;`];
    return [...comment, `  ${member.property}: ${type}${initial === null ? ' | undefined' : ''};`];
  }

  #encoding(member: Member): string[] {
    const value = `message.${member.property}`;
    if (member.kind === 'oneof') {
      return [
        `    switch (${value}?.$case) {`,
        ...member.fields.flatMap((field) => {
          const property = camelCase(field.name);
          const write = this.#kind(field).write(`${value}.${property}`, tagOf(field, this.#kind(field)));
          return [`      case '${property}':`, `        ${write}`, '        break;'];
        }),
        '    }',
      ];
    }
    const kind = this.#kind(member.field);
    const tag = tagOf(member.field, kind);
    if (member.kind === 'repeated') {
      if (kind.wireType === 2) return [`    for (const each of ${value}) ${kind.write('each', tag)}`];
      return [
        `    if (${value}.length > 0) {`,
        `      writer.uint32(${packedTagOf(member.field)}).fork();`,
        `      for (const each of ${value}) ${kind.write('each')}`,
        '      writer.join();',
        '    }',
      ];
    }
    const isPresent = member.kind === 'optional' ? `${value} !== undefined` : kind.isPresent(value);
    return [`    if (${isPresent}) ${kind.write(value, tag)}`];
  }

  #decoding(field: FieldDescriptor, message: MessageDescriptor): string[] {
    const kind = this.#kind(field);
    const property = camelCase(field.name);
    const caseOf = (tag: number, ...statements: string[]): string[] => [
      `        case ${tag}:`,
      ...statements.map((statement) => `          ${statement}`),
      '          break;',
    ];
    const tag = tagOf(field, kind);
    const oneof = oneofOf(field, message);
    if (oneof !== null)
      return caseOf(tag, `message.${oneof} = { $case: '${property}', ${property}: ${kind.read} };`);
    if (field.label !== 'LABEL_REPEATED') return caseOf(tag, `message.${property} = ${kind.read};`);
    const one = caseOf(tag, `message.${property}.push(${kind.read});`);
    if (kind.wireType === 2) return one;
    const all = `for (const last = reader.packedEnd(); reader.pos < last; ) message.${property}.push(${kind.read});`;
    return [...one, ...caseOf(packedTagOf(field), all)];
  }

  #initial(member: Member): string {
    if (member.kind === 'repeated') return '[]';
    return member.kind === 'single' ? (this.#kind(member.field).initial ?? 'undefined') : 'undefined';
  }

  #created(type: string, member: Member): string {
    const property = `${member.property}: ${this.#copy(member)}`;
    return isSparse(type, member)
      ? `...(base.${member.property} !== undefined && { ${property} })`
      : property;
  }

  /** Returns an expression for a member of a new message: its value in `base`, or the default. */
  #copy(member: Member): string {
    const value = `base.${member.property}`;
    if (member.kind === 'oneof') {
      const completions = member.fields.flatMap((field) => {
        const complete = completionOf(this.#kind(field));
        return complete === null ? [] : [`${camelCase(field.name)}: ${complete}`];
      });
      return `createCase(${value}, { ${completions.join(', ')} })`;
    }
    const kind = this.#kind(member.field);
    const complete = completionOf(kind);
    if (member.kind === 'repeated')
      return `${value}?.${complete === null ? 'slice()' : `map(${complete})`} ?? []`;
    const given = complete === null ? value : `ifPresent(${value}, ${complete})`;
    if (member.kind === 'single' && kind.initial !== null) return `${given} ?? ${kind.initial}`;
    return complete === null ? `${given} ?? undefined` : given;
  }

  #kind({ type, typeName = '', options }: FieldDescriptor): Kind {
    const name = type.replace('TYPE_', '').toLowerCase();
    if (name === 'message') {
      const message = this.#typeOf(typeName);
      return {
        type: message,
        wireType: 2,
        initial: null,
        isPresent: (value) => `${value} !== undefined`,
        write: (value, tag) => `${message}.encode(${value}, writer.uint32(${tag}).fork()).join();`,
        read: `${message}.decode(reader, reader.uint32())`,
      };
    }
    if (name === 'enum') {
      const isPresent = (value: string): string => `${value} !== 0`;
      const read = `reader.int32() as ${this.#typeOf(typeName)}`;
      return {
        type: this.#typeOf(typeName),
        wireType: 0,
        initial: '0',
        isPresent,
        write: writes('int32'),
        read,
      };
    }
    const scalar = scalars[name as keyof typeof scalars];
    if (scalar === undefined) throw new Error(`a field is a ${name}, which generate.ts does not know yet`);
    const isLong = scalar.type === 'bigint';
    const isNumber = isLong && options?.jstype === 'JS_NUMBER';
    const { initial } = isNumber ? { initial: '0' } : scalar;
    return {
      type: isNumber ? 'number' : scalar.type,
      wireType: scalar.wireType,
      initial,
      isPresent: (value) =>
        initial === 'false'
          ? value
          : initial === 'noBytes'
            ? `${value}.length > 0`
            : `${value} !== ${initial}`,
      write: writes(name),
      read: `reader.${name}${isNumber ? 'Number' : ''}()`,
    };
  }

  /** The TypeScript name of a type: `.mvccpb.Event.EventType` is `Event_EventType`. */
  #typeOf(typeName: string): string {
    const module = this.#modules.get(typeName);
    if (module === undefined) throw new Error(`there is no type ${typeName}`);
    const scope = typeName.split('.').findIndex((part) => /^[A-Z]/.test(part));
    const type = typeName.split('.').slice(scope).join('_');
    if (module !== moduleOf(this.#file.name)) {
      const names = this.#imports.get(module) ?? new Set();
      this.#imports.set(module, names.add(type));
    }
    return type;
  }

  #service(
    { name, method }: NonNullable<FileDescriptor['service']>[number],
    path: readonly number[],
  ): string {
    const serviceName = `${this.#file.package}.${name}`;
    const variable =
      name === name.toUpperCase() ? name.toLowerCase() : name[0]?.toLowerCase() + name.slice(1);
    return [
      ...this.#comment(path, ''),
      `export const ${variable}Service = {`,
      `  serviceName: '${serviceName}',`,
      '  methods: {',
      ...method.flatMap((each, at) => [
        ...this.#comment([...path, 2, at], '    '),
        `    ${each.name[0]?.toLowerCase()}${each.name.slice(1)}: {`,
        `      path: '/${serviceName}/${each.name}',`,
        `      requestStream: ${each.clientStreaming === true} as const,`,
        `      responseStream: ${each.serverStreaming === true} as const,`,
        `      request: ${this.#typeOf(each.inputType)},`,
        `      response: ${this.#typeOf(each.outputType)},`,
        '    },',
      ]),
      '  },',
      '};',
    ].join('\n');
  }

  #comment(path: readonly number[], indent: string): string[] {
    const lines = (this.#comments.get(path.join()) ?? '')
      .trimEnd()
      .split('\n')
      .map((line) => line.trim());
    if (lines.join('') === '') return [];
    if (lines.length === 1) return [`${indent}/** ${lines[0]} */`];
    return [`${indent}/**`, ...lines.map((line) => `${indent} * ${line}`.trimEnd()), `${indent} */`];
  }
}

/** The function that turns what `create` takes for a field into its value. Null if they are the same. */
function completionOf({ initial, type }: Kind): string | null {
  if (initial === null) return `${type}.create`;
  return type === 'bigint' ? 'BigInt' : null;
}

function writes(method: string): Kind['write'] {
  return (value, tag) => `writer${tag === undefined ? '' : `.uint32(${tag})`}.${method}(${value});`;
}

const scalars = {
  string: { type: 'string', wireType: 2, initial: "''" },
  bytes: { type: 'Uint8Array', wireType: 2, initial: 'noBytes' },
  bool: { type: 'boolean', wireType: 0, initial: 'false' },
  int32: { type: 'number', wireType: 0, initial: '0' },
  uint32: { type: 'number', wireType: 0, initial: '0' },
  int64: { type: 'bigint', wireType: 0, initial: '0n' },
  uint64: { type: 'bigint', wireType: 0, initial: '0n' },
  double: { type: 'number', wireType: 1, initial: '0' },
  fixed64: { type: 'bigint', wireType: 1, initial: '0n' },
} as const;

/** A property of a message: a field, or a oneof. */
type Member =
  | {
      readonly kind: 'single' | 'repeated' | 'optional';
      readonly property: string;
      readonly field: FieldDescriptor;
    }
  | { readonly kind: 'oneof'; readonly property: string; readonly fields: readonly FieldDescriptor[] };

function membersOf(message: MessageDescriptor): readonly Member[] {
  const members = new Map<string, Member>();
  for (const field of message.field ?? []) {
    const oneof = oneofOf(field, message);
    const property = oneof ?? camelCase(field.name);
    const known = members.get(property);
    if (oneof !== null) {
      const fields = known?.kind === 'oneof' ? known.fields : [];
      members.set(property, { kind: 'oneof', property, fields: [...fields, field] });
    } else {
      const single = field.proto3Optional === true ? 'optional' : 'single';
      members.set(property, {
        kind: field.label === 'LABEL_REPEATED' ? 'repeated' : single,
        property,
        field,
      });
    }
  }
  return [...members.values()];
}

/** The property of the oneof that a field belongs to, or null. */
function oneofOf(field: FieldDescriptor, message: MessageDescriptor): string | null {
  if (field.oneofIndex === undefined || field.proto3Optional === true) return null;
  return camelCase(message.oneofDecl?.[field.oneofIndex]?.name ?? '');
}

function tagOf({ number }: FieldDescriptor, { wireType }: Kind): number {
  return number * 8 + wireType;
}

/** The tag of a packed list, which has all its numbers in one field of bytes. */
function packedTagOf({ number }: FieldDescriptor): number {
  return number * 8 + 2;
}

function isSparse(type: string, { property }: Member): boolean {
  return sparseFields.has(`${type}.${property}`);
}
